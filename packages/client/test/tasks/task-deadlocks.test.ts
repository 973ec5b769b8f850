// @module-tag slow
/** Which nested calls form a deadlock. Each case has a cluster of its own, and mostly waits. */
import { AsyncLocalStorage } from 'node:async_hooks'
import { setTimeout as delay } from 'node:timers/promises'
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest'
import { timeoutClock } from '../../src/base/waiting.ts'
import { type Cluster, LockDeadlockError } from '../../src/index.ts'
import { leaderElection, readWriteLock, requestAll, semaphore } from '../../src/recipes/index.ts'
import { testCluster } from '../../src/testing/index.ts'
import { webLocks } from '../../src/web-locks/index.ts'

vi.setConfig({ maxConcurrency: 50 })

/** An inferred wait counts after 300 ms. */
const fastTime = () => performance.now() * 100
timeoutClock.now = fastTime

/** Holds the name around the body. */
type Hold = (cluster: Cluster, name: string, body: () => unknown) => Promise<unknown>

const ON = { detectDeadlocks: true }
/** Longer than a search takes. */
const LONG_MS = 2_200
const nothing = () => undefined
const s = (cluster: Cluster) => cluster.lockspace('s')
const plain: Hold = (c, name, body) => s(c).request(name, body)
const single: Hold = (c, name, body) => semaphore(s(c), name, { slots: 1 }).request(body)
const failuresOf = async (calls: Promise<unknown>[]) =>
  (await Promise.allSettled(calls)).flatMap((end) => (end.status === 'rejected' ? end.reason : []))

/** Each program holds one name, and then wants the other's. */
function cross(programs: Cluster[], outer: Hold, inner = outer) {
  const holding = programs.map(() => Promise.withResolvers<void>())
  return programs.map((program, at) =>
    outer(program, `n${at}`, async () => {
      holding[at].resolve()
      await Promise.all(holding.map(({ promise }) => promise))
      await inner(program, `n${(at + 1) % programs.length}`, nothing)
    }),
  )
}

const many = (name: string) => Array.from({ length: 100 }, (_, at) => `a${name}.${at}`)
const cycles: Record<string, [outer: Hold, inner?: Hold]> = {
  request: [plain],
  acquire: [plain, async (c, name) => (await s(c).acquire(name)).unlock()],
  limits: [(c, name, body) => s(c).request(name, { timeoutMs: 6e7, maxHoldMs: 6e7 }, body)],
  lockspaces: [(c, name, body) => c.lockspace(name).request('x', body)],
  depth: [(c, name, body) => plain(c, name, () => plain(c, `${name}'`, body)), plain],
  'async context': [(c, name, body) => new AsyncLocalStorage().run(1, plain, c, name, body)],
  'Promise.all': [
    (c, name, body) => requestAll(s(c), [name, `${name}'`], body),
    (c, name, body) => Promise.all([plain(c, name, body), plain(c, `${name}'`, body)]),
  ],
  'kept locks': [
    async (c, name, body) => {
      await s(c).request(name, { keep: true }, nothing)
      await s(c).request(name, { keep: true }, body)
    },
  ],
  parents: [
    (c, name, body) =>
      s(c).request('top', { mode: 'CR' }, (parent) => s(c).request(name, { parent }, body)),
  ],
  convert: [
    plain,
    (c, name) =>
      s(c).request(name, { mode: 'NL' }, (lock) => lock.convert('EX', { timeoutMs: 6e7 })),
  ],
  'owned held locks': [(c, name, body) => s(c).as(name).request(name, body), plain],
  'owned waits': [plain, (c, name, body) => s(c).as(name).request(name, body)],
  'large sets': [(c, name, body) => requestAll(s(c), [...many(name), name], body), plain],
  requestAll: [(c, name, body) => requestAll(s(c), [name, `${name}'`], body)],
  readWriteLock: [(c, name, body) => readWriteLock(s(c), name).write(body)],
  'semaphores of one': [single],
  'a semaphore of one and a lock': [
    (c, name, body) => (name === 'n0' ? single : plain)(c, name, body),
  ],
  leaders: [(c, name, body) => leaderElection(s(c), name).lead('me', body)],
  'web locks': [(c, name, body) => webLocks(c).request(name, body)],
}

describe('while no inferred wait counts', () => {
  beforeAll(() => void Object.assign(timeoutClock, { now: () => 0 }))
  afterAll(() => void Object.assign(timeoutClock, { now: fastTime }))

  test.concurrent.each(Object.keys(cycles))('a cycle has one victim: %s', async (kind) => {
    await using one = await testCluster(ON)
    const failures = await failuresOf(cross([one, await one.connect(ON)], ...cycles[kind]))
    expect(failures).toEqual([expect.any(LockDeadlockError)])
  })

  test.concurrent.each([1, 3])('%i tasks of one program form a cycle', async (length) => {
    await using one = await testCluster(ON)
    const [error, ...others] = await failuresOf(cross(Array(length).fill(one), plain))
    const steps = error.message.match(
      /task \S+ waits for EX on s\/n\d, which task \S+ holds in EX/g,
    )
    expect([steps.length, others]).toEqual([length, []])
    expect(error.message).toContain('`noDeadlockWait`')
  })

  test.concurrent('a nested read behind a writer is the victim, and not the writer', async () => {
    await using one = await testCluster(ON)
    let writing: Promise<unknown> | undefined
    const reading = s(one).request('a', { mode: 'PR' }, () => {
      writing = plain(one, 'a', () => 'written')
      return s(one).request('a', { mode: 'PR' }, nothing)
    })
    await expect(reading).rejects.toThrow(LockDeadlockError)
    expect(await writing).toBe('written')
  })

  test.concurrent('a set that is partly taken counts as held', async () => {
    await using one = await testCluster(ON)
    const nested = plain(one, 'b', () => delay(50).then(() => plain(one, 'a', nothing)))
    expect(await failuresOf([nested, requestAll(s(one), ['a', 'b'], nothing)])).toHaveLength(1)
  })

  test.concurrent.each([0, 1])('only a program with the option is a victim: %i', async (at) => {
    await using one = await testCluster({ detectDeadlocks: at === 0 })
    const other = await one.connect({ detectDeadlocks: at === 1 })
    const ends = await Promise.allSettled(cross([one, other], plain))
    expect([ends[at].status, ends[1 - at].status]).toEqual(['rejected', 'fulfilled'])
  })
})

test.concurrent('without the option a cycle stays, and lists show it', async () => {
  await using one = await testCluster()
  void failuresOf(cross([one, one], plain))
  await vi.waitUntil(async () => (await one.locks()).some((lock) => lock.taskHolds), 300_000)
  await delay(LONG_MS)
  const locks = await one.locks()
  const nameOf = (number: number) => locks.find(({ lock }) => lock === number)?.resource.name
  const rows = locks.map(({ resource, taskHolds }) => `${resource.name} ${taskHolds?.map(nameOf)}`)
  expect(rows.sort()).toEqual(['n0 n1', 'n0 undefined', 'n1 n0', 'n1 undefined'])
})

test.concurrent('a caller of the session can name the locks of its task', async () => {
  await using one = await testCluster(ON)
  const { handle } = await s(one).acquire('a')
  const { home, resource } = handle
  const numbers = { lock: home.machine.nextNumber(), call: home.machine.nextNumber() }
  const flags = { alone: true, noQueue: false, useValue: false, notify: false }
  const call = { kind: 'request', ...numbers, ...flags, resource, mode: 'EX' }
  const end = await new Promise((onEnd) =>
    home.call({
      kind: 'call',
      call,
      listener: { resource },
      onEnd,
      waiter: { holds: [handle.number] },
    }),
  )
  expect(end.outcome).toBe('deadlock')
})

const outside = AsyncLocalStorage.snapshot()
/** Each makes the call under a lock, in a way that lets the callback end. */
const harmless: Record<string, (call: () => Promise<unknown>) => unknown> = {
  'not awaited': (call) => void call(),
  'in a timer': (call) => void setTimeout(call),
  'one of several': (call) => Promise.any([call(), delay(LONG_MS)]),
  'only logged': (call) => void call().catch(() => undefined),
  'started in the context of the module': (call) => void outside(async () => await call()),
}

test.concurrent.each(Object.keys(harmless))('no deadlock: a call that is %s', async (kind) => {
  await using one = await testCluster(ON)
  const calls: Promise<unknown>[] = []
  const call = () => calls[calls.push(plain(one, 'a', nothing)) - 1]
  await plain(one, 'a', () => Promise.all([harmless[kind](call), delay(LONG_MS)]))
  expect(await Promise.all(calls)).toHaveLength(1)
})

test.concurrent('no deadlock: independent requests under a common lock', async () => {
  await using one = await testCluster(ON)
  const serve = async (program: Cluster, held: string, wanted: string) =>
    s(program).request('up', { mode: 'PR' }, () =>
      Promise.all([
        plain(program, held, () => delay(LONG_MS)),
        delay(50).then(() => plain(program, wanted, nothing)),
      ]),
    )
  const other = await one.connect(ON)
  expect(await failuresOf([serve(one, 'a', 'b'), serve(other, 'b', 'a')])).toEqual([])
})

test.concurrent.each([0, 1])('no deadlock: slot %i of a semaphore becomes free', async (at) => {
  await using one = await testCluster(ON)
  const pool = semaphore(s(one), 'pool', { slots: 2 })
  const bodies = [() => delay(LONG_MS), () => plain(one, 'a', nothing)]
  const wanting = plain(one, 'a', () => delay(100).then(() => pool.request(nothing)))
  expect(
    await failuresOf([wanting, pool.request(bodies[at]), pool.request(bodies[1 - at])]),
  ).toEqual([])
})

/** Hides the wait from stack traces, as job queues and transaction wrappers do. */
const hidden =
  (hold: Hold): Hold =>
  (...all) =>
    new Promise((resolve, reject) => void hold(...all).then((value) => resolve(value), reject))

test.concurrent.each(Object.keys(cycles))('the context shows a hidden wait: %s', async (kind) => {
  await using one = await testCluster(ON)
  const [outer, inner = outer] = cycles[kind]
  const calls = cross([one, await one.connect(ON)], outer, hidden(inner))
  expect(await failuresOf(calls)).toEqual([expect.any(LockDeadlockError)])
})

test.concurrent('the context leaves out marked calls, and those of an ended callback', async () => {
  await using one = await testCluster(ON)
  const calls: Promise<unknown>[] = []
  await plain(one, 'a', async () => {
    calls.push(s(one).request('a', { noDeadlockWait: true }, nothing).then(nothing))
    await plain(one, 'b', () => calls.push(hidden(plain)(one, 'a', nothing)))
    await delay(LONG_MS)
  })
  expect(await failuresOf(calls)).toEqual([])
})

const shapes: Record<string, Hold> = {
  'two consumers': async (...all) => {
    const call = plain(...all)
    call.catch(nothing)
    await call
  },
  'an awaited catch': hidden((...all) => plain(...all).catch((error) => Promise.reject(error))),
  'a callback that resolves': (c, name) =>
    new Promise((resolve, reject) => void plain(c, name, () => resolve(0)).catch(reject)),
  'a task in between': hidden((c, name, body) => plain(c, `${name}'`, () => plain(c, name, body))),
}

test.concurrent.each(Object.keys(shapes))('a wait is found behind %s', async (kind) => {
  await using one = await testCluster(ON)
  const failures = await failuresOf(cross([one, one], plain, shapes[kind]))
  expect(failures).toEqual([expect.any(LockDeadlockError)])
})

test.concurrent.each([
  'request',
  'requestAll',
  'readWriteLock',
  'leaders',
  'web locks',
  'semaphores of one',
])('no deadlock: a task that nobody awaits: %s', async (kind) => {
  await using one = await testCluster(ON)
  const calls: Promise<unknown>[] = []
  await plain(one, 'a', async () => {
    calls.push(cycles[kind][0](one, 'b', () => plain(one, 'a', nothing)))
    await delay(LONG_MS)
  })
  expect(await failuresOf(calls)).toEqual([])
})

test.concurrent('no deadlock: a call runs in the context of one task, and another awaits it', async () => {
  await using one = await testCluster(ON)
  const pool = Promise.withResolvers<typeof outside>()
  const first = plain(one, 'a', () => delay(LONG_MS, pool.resolve(AsyncLocalStorage.snapshot())))
  const second = plain(one, 'b', async () => (await pool.promise)(plain, one, 'a', nothing))
  expect(await failuresOf([first, second])).toEqual([])
})

test.concurrent('a cycle through the queue of a semaphore spares the caller ahead', async () => {
  await using one = await testCluster(ON)
  const inside = single(one, 'pool', () => delay(300).then(() => plain(one, 'a', nothing)))
  const stop = new AbortController()
  // When this one gives up, the next caller begins the youngest wait of the cycle.
  semaphore(s(one), 'pool', { slots: 1 }).acquire({ signal: stop.signal }).catch(nothing)
  const ahead = single(one, 'pool', () => 'served')
  const behind = plain(one, 'a', () => single(one, 'pool', nothing))
  setTimeout(() => stop.abort(), 400)
  expect(await failuresOf([inside, behind, ahead])).toEqual([expect.any(LockDeadlockError)])
  expect(await ahead).toBe('served')
})

test.concurrent('hidden nested calls of a full semaphore have one victim', async () => {
  await using one = await testCluster(ON)
  const slot: Hold = (c, _, body) => semaphore(s(c), 'pool', { slots: 2 }).request(body)
  const failures = await failuresOf(cross([one, one], slot, hidden(slot)))
  expect(failures).toEqual([expect.any(LockDeadlockError)])
})

test.concurrent('without the option, lists show no wait of background work', async () => {
  await using one = await testCluster()
  await plain(one, 'a', async () => {
    hidden(plain)(one, 'a', nothing).catch(nothing)
    await delay(LONG_MS)
    expect((await one.locks()).filter((lock) => lock.taskHolds)).toEqual([])
  })
})

test.concurrent('without the option, web locks have no victim', async () => {
  await using one = await testCluster()
  const calls = cross([one, await one.connect()], ...cycles['web locks'])
  expect(await Promise.race([...calls, delay(LONG_MS, 'waiting')])).toBe('waiting')
})

test.concurrent.each([0, 1, 2])('weight: the holder of slot %i cannot await all', async (at) => {
  await using one = await testCluster()
  const pool = semaphore(s(one), 'pool', { slots: 3 })
  const body = (mine: number) => () => (mine === at ? pool.request({ weight: 3 }, nothing) : 0)
  const calls = [0, 1, 2].map((mine) => pool.request(() => delay(100).then(body(mine))))
  expect(await failuresOf(calls)).toEqual([expect.any(LockDeadlockError)])
})

test.concurrent.each([
  [1, 2, 0],
  [2, 1, 1],
])('weight: nested calls for %i and then %i slots have %i victims', async (first, next, count) => {
  await using one = await testCluster()
  const pool = semaphore(s(one), 'pool', { slots: 3 })
  const calls = [first, next].map((weight) =>
    pool.request(() => delay(100).then(() => pool.request({ weight }, nothing))),
  )
  expect(await failuresOf([...calls, pool.request(() => delay(700))])).toHaveLength(count)
})

test('nested waiters of a hot lock do not hide a cycle', async () => {
  await using one = await testCluster(ON)
  const { handle } = await s(one).acquire('hot')
  let nested = 0
  const wait = (at: number) =>
    plain(one, `own${at}`, () => {
      nested += 1
      return plain(one, 'hot', nothing)
    })
  void failuresOf(Array.from({ length: 5_000 }, (_, at) => wait(at)))
  await expect.poll(() => nested).toBe(5_000)
  // The client looks at them in turn. A busy machine only makes it look less often.
  const listing = vi.spyOn(handle.home.machine.ledger.calls, 'each')
  await delay(7_000)
  expect(listing.mock.calls.length).toBeLessThan(8)
  expect(await failuresOf(cross([one, one], plain))).toEqual([expect.any(LockDeadlockError)])
})
