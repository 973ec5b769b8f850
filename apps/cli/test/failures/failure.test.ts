// @module-tag slow
/** Real nodes are restarted and killed under programs that hold locks. */
import { setTimeout as delay } from 'node:timers/promises'
import { type Cluster, connect } from '@holdfast/client'
import { expect, test } from 'vitest'
import { startPlayCluster } from '../support/play-cluster.ts'
import { isOnDemand } from '../support/running.ts'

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

/** Kills a node, and starts it again when the others have gone on without it. */
async function crash(name: string): Promise<void> {
  await cluster.endNode(name, 'SIGKILL')
  await cluster.gathered(cluster.members.filter((other) => other !== name))
  cluster.startNode(name)
  await cluster.gathered(cluster.members)
}

test('a lock survives a kill -9 of its node in the moment of its grant, unless its program does not reconnect', async () => {
  const run = cluster.holdfast(['run', 'job', 'sh', '-c', 'echo begun; read line'], {
    HOLDFAST_ADDRESS: cluster.addressOf('n1'),
  })
  await run.said('begun')
  await using bound = await cluster.connect(0, { reconnect: false })
  await using program = await cluster.connect(0)
  await using rival = await cluster.connect(1)
  const locks = rival.lockspace('default')
  const before = await bound.lockspace('default').acquire('bound')
  const waiting = locks.acquire('bound').then(({ token }) => [token > before.token, before.held])
  // The first user of a name is its master, so this lock has its master on a node that lives on.
  await locks.acquire('far', { mode: 'NL' })
  const young = await Promise.all(
    ['near', 'far'].map((name) => program.lockspace('default').acquire(name)),
  )
  expect([bound.node, program.node]).toEqual(['n1', 'n1'])
  await crash('n1')

  expect(await waiting).toEqual([true, false])
  expect(young.map(({ held }) => held)).toEqual([true, true])
  for (const name of ['near', 'far', 'job']) expect(await locks.tryAcquire(name)).toBeUndefined()
  run.child.stdin?.end('\n')
  expect(await run.ended).toMatchObject({ code: 0 })
})

async function countWaits(client: Cluster): Promise<number> {
  const locks = await Array.fromAsync(client.locks({}))
  return locks.filter(({ queue }) => queue !== 'granted').length
}

/** Requests of two programs wait in turns behind a holder. The result lets them go, and checks their order. */
async function queueUp(name: string, holder: Cluster, waiters: readonly Cluster[]) {
  const held = await holder.lockspace('queues').acquire(name)
  const before = await countWaits(holder)
  const places = Array.from({ length: isOnDemand ? 20 : 4 }, (_, at) => at)
  const [turns, all]: [number[], Promise<unknown>[]] = [[], []]
  for (const at of places) {
    const waiter = waiters[at % waiters.length] ?? holder
    all.push(waiter.lockspace('queues').request(name, () => turns.push(at)))
    await expect.poll(() => countWaits(waiter), { interval: 5 }).toBe(before + at + 1)
  }
  const served = Promise.allSettled(all)
  return async () => {
    await held.unlock()
    await served
    expect(turns).toEqual(places)
  }
}

test('queues, trees, values, ranges and a waiting conversion stay when their node is killed', async () => {
  await using program = await cluster.connect(0)
  await using other = await cluster.connect(1)
  const reader = await other.lockspace('queues').acquire('read', { mode: 'PR' })
  const upgrader = await program.lockspace('queues').acquire('read', { mode: 'PR' })
  const upgrading = upgrader.convert('EX').catch((error) => error)
  const checks = [
    await holdLong(program, 'killed'),
    await queueUp('the master dies', program, [program, other]),
    await queueUp('the master lives', other, [program, other]),
  ]
  await crash('n1')

  for (const check of checks) await check()
  expect([upgrader.held, upgrader.mode]).toEqual([true, 'PR'])
  await reader.unlock()
  expect([await upgrading, upgrader.mode]).toEqual([undefined, 'EX'])
})
