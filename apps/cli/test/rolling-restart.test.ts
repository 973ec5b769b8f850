/** Three nodes are restarted in turn, as in an upgrade, while programs go on with short locks and hold long ones. */
import { setTimeout as delay } from 'node:timers/promises'
import { type Cluster, connect } from '@holdfast/client'
import { expect, test } from 'vitest'
import { startPlayCluster } from './play-cluster.ts'

const names = ['n1', 'n2', 'n3']
const cluster = await startPlayCluster({ nodes: names.length })

/** Takes short locks, one after the other, until it is told to stop. */
class Program {
  readonly errors: string[] = []
  calls = 0
  longestMs = 0
  #isOver = false
  readonly #running: Promise<void>

  constructor(client: Cluster, lockNames: readonly string[], holders: Map<string, number>) {
    this.#running = this.#run(client, lockNames, holders)
  }

  async end(): Promise<void> {
    this.#isOver = true
    await this.#running
  }

  async #run(
    client: Cluster,
    lockNames: readonly string[],
    holders: Map<string, number>,
  ): Promise<void> {
    const space = client.lockspace('rolling')
    while (!this.#isOver) {
      const name = lockNames[this.calls % lockNames.length] ?? ''
      const since = performance.now()
      try {
        await space.request(name, async () => {
          holders.set(name, (holders.get(name) ?? 0) + 1)
          if (holders.get(name) !== 1) this.errors.push(`two holders of ${name}`)
          await delay(2)
          holders.set(name, (holders.get(name) ?? 0) - 1)
        })
      } catch (error) {
        this.errors.push(String(error))
        await delay(50)
      }
      this.calls += 1
      this.longestMs = Math.max(this.longestMs, performance.now() - since)
    }
  }
}

/** Locks that a program holds through all of it, each with what it had at first. */
async function holdLong(client: Cluster, prefix: string): Promise<() => Promise<void>> {
  const space = client.lockspace('rolling')
  const useValue = true
  const top = await space.acquire(`${prefix}-top`, { mode: 'CW', owner: prefix, useValue })
  const part = await space.acquire('part', { parent: top, range: { start: 1, end: 9 } })
  const alone = await space.acquire(`${prefix}-alone`, { useValue })
  const bytes = new TextEncoder().encode(prefix)
  await alone.convert('EX', { value: bytes })
  const had = [top, part, alone].map(({ mode, token, range }) => ({ mode, token, range }))
  return async () => {
    const has = [top, part, alone].map(({ mode, token, range }) => ({ mode, token, range }))
    expect([alone.held, part.held, top.held, alone.signal.aborted]).toEqual([
      true,
      true,
      true,
      false,
    ])
    expect(has).toEqual(had)
    await space.request(`${prefix}-alone`, { mode: 'NL', useValue }, ({ value }) => {
      expect([value?.valid, Uint8Array.from(value?.bytes ?? [])]).toEqual([true, bytes])
    })
    await alone.convert('PR')
    await alone.unlock()
    await part.unlock()
    await top.unlock()
  }
}

test('a rolling restart costs no held lock and fails no call', async () => {
  const holders = new Map<string, number>()
  const clients = await Promise.all([0, 1, 2, 0, 1, 2].map((index) => cluster.connect(index)))
  const { token, cluster: of } = cluster.access
  const options = { cluster: of, ...(token === undefined ? {} : { token }) }
  const loyal = await connect(cluster.addresses[0] ?? '', { ...options, follow: false })
  const following = await connect(cluster.addresses[0] ?? '', options)
  clients.push(following)
  const programs = clients.map(
    (client, index) => new Program(client, ['shared', `own-${index}`, 'hot'], holders),
  )
  const ofOneAddress = new Program(loyal, ['shared', 'loyal'], holders)
  const holding = await Promise.all(
    clients.map((client, index) => holdLong(client, `long-${index}`)),
  )
  const other = (clients[1] ?? loyal).lockspace('rolling')
  for (const name of names) {
    expect(await cluster.restartNode(name, 'SIGTERM')).toBe('exit code 0')
    await delay(500)
    expect(await other.tryAcquire('long-0-alone')).toBeUndefined()
  }
  await Promise.all(holding.map((letGo) => letGo()))
  await Promise.all([...programs, ofOneAddress].map((program) => program.end()))
  const calls = programs.reduce((sum, program) => sum + program.calls, 0)
  const longestMs = Math.round(Math.max(...programs.map((program) => program.longestMs)))
  const loyalMs = Math.round(ofOneAddress.longestMs)
  console.info(`${calls} calls; longest pause ${longestMs} ms, with one address ${loyalMs} ms`)
  expect([...programs, ofOneAddress].flatMap(({ errors }) => errors)).toEqual([])
  expect(calls).toBeGreaterThan(100)
  await Promise.all([...clients, loyal].map((client) => client.close()))
})
