/** Real nodes are restarted and killed under programs that hold locks. */
import { setTimeout as delay } from 'node:timers/promises'
import { type Cluster, connect } from '@holdfast/client'
import { expect, test } from 'vitest'
import { startPlayCluster } from './play-cluster.ts'
import { isOnDemand, type Running } from './running.ts'

const cluster = await startPlayCluster({ nodes: 3 })

/** Takes short locks, one after the other, until the signal aborts. Rejects when a call fails, or at a second holder. */
async function takeShort(client: Cluster, own: string, held: Set<string>, end: AbortSignal) {
  let calls = 0
  for (; !end.aborted; calls += 1) {
    const name = calls % 2 === 0 ? 'shared' : own
    await client.lockspace('rolling').request(name, async () => {
      expect(held, 'two holders').not.toContain(name)
      held.add(name)
      await delay(isOnDemand ? 2 : 20)
      held.delete(name)
    })
  }
  return calls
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
  const { addresses, cluster: name, token } = cluster.access
  // These two programs were given one address. The first one finds the other nodes by itself.
  await using following = await connect(addresses[0], { cluster: name, token })
  await using loyal = await connect(addresses[0], { cluster: name, token, follow: false })
  await using second = await cluster.connect(1)
  await using third = await cluster.connect(2)
  const clients = [following, second, third]
  const [held, end] = [new Set<string>(), new AbortController()]
  const programs = Promise.allSettled(
    [...clients, loyal].map((one, at) => takeShort(one, `own-${at}`, held, end.signal)),
  )
  const holding = await Promise.all(clients.map((client, at) => holdLong(client, `long-${at}`)))
  for (const node of ['n1', 'n2', 'n3']) {
    expect(await cluster.restartNode(node, 'SIGTERM')).toBe('exit code 0')
    expect(await second.lockspace('rolling').tryAcquire('long-0-alone')).toBeUndefined()
  }
  await Promise.all(holding.map((letGo) => letGo()))
  end.abort()
  for (const outcome of await programs)
    expect(outcome).toEqual({ status: 'fulfilled', value: expect.toSatisfy((calls) => calls > 1) })
})

/** A busy machine may need more time for the backup than the command waits. */
async function runWithBackup(): Promise<Running> {
  for (let tries = 0; tries < 20; tries += 1) {
    const work = ['sh', '-c', 'echo begun; read line']
    const run = cluster.holdfast(['run', '--verbose', 'job', ...work], {
      HOLDFAST_ADDRESS: cluster.addressOf('n1'),
    })
    await run.said('begun')
    if (run.stderr().includes('it has a backup')) return run
    run.child.stdin?.end('\n')
    await run.ended
  }
  throw new Error('no command began with a backup')
}

test('kill -9 of a node: locks with a backup or on another node stay, the others pass on with a higher token', async () => {
  const run = await runWithBackup()
  // This program gets no backup, so its lock goes with the node.
  await using first = await cluster.connect(0, { reconnect: false })
  await using second = await cluster.connect(1)
  const locks = second.lockspace('default')
  const elsewhere = await locks.acquire('elsewhere', { mode: 'PR' })
  const before = await first.lockspace('default').acquire('mastered')
  const master = (await first.locks()).find(({ resource }) => resource.name === 'mastered')
  expect([first.node, master?.master]).toEqual(['n1', 'n1'])
  const waiting = locks.acquire('mastered')
  await cluster.endNode('n1', 'SIGKILL')
  const after = await waiting
  expect([before.signal.aborted, elsewhere.held]).toEqual([true, true])
  expect(after.token).toBeGreaterThan(before.token)

  cluster.startNode('n1')
  await cluster.gathered(['n1', 'n2', 'n3'])
  await using back = await cluster.connect(0)
  expect([back.node, await back.lockspace('default').tryAcquire('job')]).toEqual(['n1', undefined])
  run.child.stdin?.end('\n')
  expect(await run.ended).toMatchObject({ code: 0 })
})
