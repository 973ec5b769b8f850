import { AsyncLocalStorage } from 'node:async_hooks'
import { expect, onTestFinished, test } from 'vitest'
import { useTimeoutClock } from '../../src/base/waiting.ts'
import { createCluster } from '../../src/cluster/cluster.ts'
import { requestAll } from '../../src/recipes/index.ts'
import { testCluster } from '../../src/testing/index.ts'
import { webLocks } from '../../src/web-locks/index.ts'
import { createFakeNode } from '../support/fake-node.ts'
import { granted, setting, turn } from '../support/setting.ts'
import { SeveralNodes } from '../support/several-nodes.ts'

/** Half of the calls that may be on their way: the other half is for locks that the program has. */
const NEW_LOCKS_MAX = 2_048
const CHUNK_SIZE = 512

async function fillWindow(): Promise<void> {
  for (let left = NEW_LOCKS_MAX / CHUNK_SIZE; left >= 0; left -= 1) await turn()
}

test('many calls are made by a program in turn: locks are given back before new ones are asked for', async () => {
  const { node, cluster } = await setting()
  const space = cluster.lockspace('orders')
  node.answers = false
  const acquiring = Array.from({ length: 5_000 }, (_, at) => space.acquire(`o/${at}`))
  const stop = new AbortController()
  const stopped = space.acquire('o/x', { signal: stop.signal })
  await fillWindow()
  expect(node.calls).toHaveLength(NEW_LOCKS_MAX)
  stop.abort(new Error('enough'))
  await expect(stopped).rejects.toThrow('enough')
  await node.grantNext()
  void acquiring[0]?.then((lock) => lock.unlock())
  await turn()
  expect(node.calls.at(-1)).toMatchObject({ kind: 'unlock' })
  for (let round = 0; round < 3; round += 1) {
    node.answerPings()
    await fillWindow()
  }
  expect(node.calls).toHaveLength(5_001)
})

const BURST = 7_000

/** Makes a burst on one name at a node that reads nothing. `errors` gets the outcomes. */
async function burst(optionsOf: () => object, options = {}) {
  const { node, cluster } = await setting(options)
  onTestFinished(() => cluster.close())
  const space = cluster.lockspace('orders')
  const errors: unknown[] = []
  node.answers = false
  for (let at = 0; at < BURST; at += 1)
    space.acquire('a', { label: `${at}`, ...optionsOf() }).catch((error) => errors.push(error))
  return { node, cluster, errors }
}

/** Waits until the list has the whole burst. */
async function expectChunks(list: readonly unknown[]): Promise<void> {
  for (let known = list.length; known < BURST; known = list.length) {
    await turn()
    // A refill may lie within the turn that the test sees.
    expect(list.length - known).toBeLessThanOrEqual(2 * CHUNK_SIZE)
  }
}

function fakeTimeouts(): (ms: number) => void {
  let now = 0
  const timers = new Map<() => void, number>()
  const wait = (ms: number, task: () => void) => {
    timers.set(task, now + ms)
    return () => void timers.delete(task)
  }
  onTestFinished(useTimeoutClock({ now: () => now, wait }))
  return (ms) => {
    now += ms
    for (const [task, at] of timers) if (at <= now && timers.delete(task)) task()
  }
}

test('a burst begins in chunks and in order, with the time that is left, also in the next session', async () => {
  const pass = fakeTimeouts()
  const { node } = await burst(() => ({ timeoutMs: 1_000 }))
  await turn()
  pass(400)
  node.calls.length = 0
  node.answers = true
  node.cut('cable')
  await expectChunks(node.calls)
  expect(node.calls.findIndex(({ label }, at) => label !== `${at}`)).toBe(-1)
  expect(new Set(node.calls.map(({ timeoutMs }) => timeoutMs))).toEqual(new Set([600]))
})

test.each([
  ['timeout', 'LockTimeoutError'],
  ['shared signal', 'AbortError'],
  ['own signal', 'AbortError'],
  ['close', 'SessionClosedError'],
  ['loss', 'SessionClosedError'],
])('a burst ends in chunks by its %s, and the noted calls never begin', async (way, name) => {
  const pass = fakeTimeouts()
  const stops = [new AbortController()]
  const optionsOf = () => {
    if (way === 'own signal') stops.push(new AbortController())
    return { timeoutMs: 1_000, signal: stops.at(-1).signal }
  }
  const { node, cluster, errors } = await burst(optionsOf, { reconnect: false })
  await fillWindow()
  if (way === 'timeout') pass(1_100)
  else if (way === 'close') void cluster.close()
  else if (way === 'loss') node.cut('cable')
  else for (const stop of stops) stop.abort(stops[0].signal.reason)
  await new Promise((resolve) => process.nextTick(resolve))
  expect(errors.length).toBeLessThan(BURST)
  await expectChunks(errors)
  expect(errors.at(-1)).toMatchObject({ name })
  node.answerPings()
  await turn()
  expect(node.calls.filter(({ kind }) => kind === 'request')).toHaveLength(NEW_LOCKS_MAX)
})

test('a burst that its node times out ends in chunks', async () => {
  const { node, errors } = await burst(() => ({}))
  while (node.calls.length < BURST) {
    node.answerPings()
    await turn()
  }
  for (const { call, lock } of node.calls.splice(0))
    node.emit({ kind: 'completion', call, lock, outcome: 'timed-out' })
  await expectChunks(errors)
  expect(errors.at(-1)).toMatchObject({ name: 'LockTimeoutError' })
})

test.each([
  ['a literal', (options: object) => options],
  ['a prototype', (options: object) => Object.create(options)],
])('a noted call keeps the options that %s had at the call', async (_, wrap) => {
  const { node, cluster } = await burst(() => ({}))
  const options = { mode: 'EX', label: 'last', range: { start: 1n, end: 2n } }
  const space = cluster.lockspace('orders')
  space.acquire('b', wrap(options)).catch(() => undefined)
  options.mode = 'NL'
  options.range.end = 9n
  while (node.calls.length <= BURST) {
    node.answerPings()
    await turn()
  }
  expect(node.calls.at(-1)).toMatchObject({ mode: 'EX', label: 'last', range: { end: 2n } })
})

test('an abort ends all requests below a parent before the program can unlock that', async () => {
  const { node, cluster } = await setting()
  onTestFinished(() => cluster.close())
  const [space, stop, errors] = [cluster.lockspace('orders'), new AbortController(), []]
  const acquiring = space.acquire('table')
  await node.grantNext()
  const options = { parent: await acquiring, signal: stop.signal }
  for (let at = 0; at < 3_000; at += 1)
    space.acquire(`${at}`, options).catch((error) => errors.push(error))
  while (node.calls.at(-1)?.resource.name !== '2999') await turn()
  stop.abort()
  await new Promise((resolve) => process.nextTick(resolve))
  expect(errors.length).toBe(3_000)
})

test('handles wait behind a burst and keep the order of their name, while an unlock passes', async () => {
  const { node, cluster } = await setting()
  onTestFinished(() => cluster.close())
  const space = cluster.lockspace('orders')
  const held = space.enqueue({ name: 'held', mode: 'EX' })
  await node.grantNext()
  node.answers = false
  for (let at = 0; at < BURST; at += 1) space.adopt({ name: `${at}`, mode: 'EX' })
  space.acquire('a', { label: 'first' }).catch(() => undefined)
  void space.enqueue({ name: 'a', mode: 'EX', timeoutMs: 1_000 }).cancel()
  await Promise.resolve()
  expect(node.calls.length).toBeLessThanOrEqual(CHUNK_SIZE)
  await fillWindow()
  void held.unlock()
  await turn()
  expect([node.calls.length, node.calls.at(-1).kind]).toEqual([NEW_LOCKS_MAX + 1, 'unlock'])
  node.now += 400
  node.answerPings()
  while (node.calls.length < BURST + 5) await turn()
  expect(node.calls.slice(-3)).toMatchObject([
    { label: 'first' },
    { timeoutMs: 600 },
    { kind: 'cancel' },
  ])
})

test('recipes and web locks of a burst keep their context, timeout and signal', async () => {
  const cluster = await testCluster()
  onTestFinished(() => cluster.close())
  const [space, store] = [cluster.lockspace('s'), new AsyncLocalStorage()]
  const numbers = Array.from({ length: 2_500 }, (_, at) => at)
  const calls = numbers.map((at) =>
    store.run(at, () => webLocks(cluster).request('a', () => store.getStore())),
  )
  const stop = new AbortController()
  const aborted = requestAll(space, ['b'], () => 0, { signal: stop.signal })
  stop.abort(new Error('enough'))
  await expect(aborted).rejects.toThrow('enough')
  expect(await Promise.all(calls)).toEqual(numbers)
  const stuck = (await burst(() => ({}))).cluster.lockspace('s')
  await expect(requestAll(stuck, ['c'], () => 0, { timeoutMs: 1 })).rejects.toThrow(
    /EX on s\/c: .* was not granted/,
  )
})

test.each([
  ['keeps its lock if the node answers', true, false],
  ['loses it if the node is silent', false, false],
  ['loses it if the program looks before the answers are read', true, true],
])('a loop of calls that outlasts the lease %s', async (_, answers, looks) => {
  const node = createFakeNode(3_000)
  const clock = { now: () => node.now, jumps: () => 0 }
  await using cluster = await createCluster({ openPort: node.openPort, clock })
  const lock = await granted({ node, cluster })
  const { signal } = lock
  node.answers = answers
  for (; node.now < 7_000; node.now += 1)
    cluster
      .lockspace('s')
      .acquire('a')
      .catch(() => undefined)
  if (looks) expect(lock.held).toBe(false)
  await turn()
  await turn()
  expect(signal.aborted).toBe(looks || !answers)
  expect(lock.held).toBe(!signal.aborted)
})

test('a program with a long loop in each turn still fails over from a node that hangs', async () => {
  const nodes = Object.assign(new SeveralNodes(['n1', 'n2']), { outliveMs: 60_000 })
  await using cluster = await nodes.connect({ limits: {} })
  const space = cluster.lockspace('s')
  const { signal } = await space.acquire('a')
  nodes.mute.add('n1')
  while (nodes.moves === 0 && nodes.skipped < 1.2 * nodes.leaseMs) {
    for (let at = 0; at < 512; at += 1, nodes.skipped += 1)
      space.acquire('b').catch(() => undefined)
    await turn()
  }
  expect([signal.reason, nodes.moves]).toEqual([undefined, 1])
})

test('an abort within a callback cancels its request before the next call', async () => {
  await using cluster = await testCluster()
  const [space, stop] = [cluster.lockspace('s'), new AbortController()]
  const reader = await space.acquire('a', { mode: 'PR' })
  space.acquire('a', { signal: stop.signal }).catch(() => undefined)
  const next = await new Promise((resolve) =>
    reader.onBlocking(() => {
      stop.abort()
      resolve(space.tryAcquire('a', { mode: 'PR' }))
    }),
  )
  expect(next).toBeDefined()
})

test.each([3, 1_500])('a leave follows the cancels of %i aborted requests', async (count) => {
  const nodes = new SeveralNodes(['n1'])
  await using other = await nodes.connect()
  await using cluster = await nodes.connect()
  const [space, stop] = [await cluster.openLockspace('s'), new AbortController()]
  await other.lockspace('s').acquire('a')
  for (let at = 0; at < count; at += 1)
    space.acquire('a', { signal: stop.signal }).catch(() => undefined)
  stop.abort()
  await expect(space.leave()).resolves.toBeUndefined()
})

test('a timeout that is no number delays no other timeout', async () => {
  const { cluster } = await setting()
  onTestFinished(() => cluster.close())
  const [first] = [1, Number.NaN, 3_600_000].map((timeoutMs) =>
    cluster
      .lockspace('s')
      .acquire('a', { timeoutMs })
      .catch(({ name }) => name),
  )
  expect(await first).toBe('LockTimeoutError')
})
