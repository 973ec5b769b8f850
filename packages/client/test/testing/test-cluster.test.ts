import { setTimeout as delay } from 'node:timers/promises'
import { delay as realDelay } from '@holdfast/transport/timers'
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest'
import { fileLocks } from '../../src/files/index.ts'
import { LockDeadlockError, LockLostError, LockTimeoutError } from '../../src/index.ts'
import {
  acquireAll,
  readWriteLock,
  requestAll,
  runOnce,
  semaphore,
} from '../../src/recipes/index.ts'
import { testCluster } from '../../src/testing/index.ts'

let [cluster, space] = []
beforeEach(async () => {
  cluster = await testCluster()
  space = cluster.lockspace('s')
})
afterEach(() => cluster.close())

describe('under fake timers', () => {
  beforeEach(() => void vi.useFakeTimers())
  afterEach(() => void vi.useRealTimers())
  const limit = { timeoutMs: 3_600_000 }
  const nothing = () => undefined

  test.each([
    ['acquire', () => space.acquire('a/1', limit)],
    ['convert', async () => (await space.acquire('a/1', { mode: 'NL' })).convert('EX', limit)],
    ['requestAll', () => requestAll(space, ['a/1', 'b'], nothing, limit)],
    ['semaphore', () => semaphore(space, 'a', { slots: 1 }).acquire(limit)],
    [
      'a file lock',
      async () =>
        (await fileLocks(cluster, { lockspace: 's' }).open('a/1')).lock({ mode: 'read', ...limit }),
    ],
  ])('%s times out when its time has been advanced, and not before', async (_, call) => {
    await cluster.makeBusy('s', 'a/1', { label: 'import' })
    const onEnd = vi.fn()
    call().then(onEnd, onEnd)
    await vi.advanceTimersByTimeAsync(limit.timeoutMs - 1)
    expect(onEnd).not.toHaveBeenCalled()
    await vi.advanceTimersByTimeAsync(1)
    const [[error]] = onEnd.mock.calls
    expect(error).toBeInstanceOf(LockTimeoutError)
    expect(error.message).toMatch(/EX is held by another program .*"import"/)
    expect(vi.getTimerCount()).toBe(0)
  })

  test('real time ends no wait, and fake time takes no lock', async () => {
    const busy = await cluster.makeBusy('s', 'a')
    const waiting = space.acquire('a', { timeoutMs: 1 })
    await realDelay(300)
    await busy.unlock()
    const lock = await waiting
    vi.advanceTimersByTime(86_400_000)
    vi.runAllTimers()
    expect(lock.held).toBe(true)
  })

  test('a step of time within the same turn grants a free lock, and refuses a busy one', async () => {
    await cluster.makeBusy('s', 'busy')
    const calls = Promise.allSettled(['free', 'busy'].map((name) => space.acquire(name, limit)))
    vi.runAllTimers()
    const [free, busy] = await calls
    expect([free.value.held, busy.reason.message]).toEqual([
      true,
      expect.stringContaining('another'),
    ])
  })

  test('`runOnce` keeps its lock for fake time', async () => {
    const running = runOnce(space, 'job', nothing, { atLeastMs: 60_000 })
    expect([await running, await space.tryAcquire('job')]).toEqual([true, undefined])
    await vi.advanceTimersByTimeAsync(60_000)
    expect(await space.tryAcquire('job')).toBeDefined()
  })
})

describe('a loss', () => {
  const passOn = ({ signal }) =>
    Promise.all([delay(60_000, 0, { signal }), cluster.makeLost('s', 'a/1')])

  test.each([
    ['request', () => space.request('a/1', passOn)],
    ['requestAll', () => requestAll(space, ['a/1', 'b'], passOn)],
    ['a slot', () => semaphore(space, 'a', { slots: 1 }).request(passOn)],
    ['a read', () => readWriteLock(space, 'a/1').read(passOn)],
    ['runOnce', () => runOnce(space, 'a/1', passOn, { atLeastMs: 0 })],
  ])('is the error of %s, also when the body has passed the signal on', async (_, call) => {
    await expect(call()).rejects.toBeInstanceOf(LockLostError)
  })

  test('replaces neither an error of the program, nor an abort without a loss', async () => {
    const own = (lock) => passOn(lock).catch((cause) => Promise.reject(new Error('own', { cause })))
    const error = await space.request('a/1', own).catch((thrown) => thrown)
    expect([error.message, LockLostError.find(error)?.reason]).toEqual(['own', 'revoked'])
    const aborted = await space
      .request('a/1', () => delay(1, 0, { signal: AbortSignal.abort() }))
      .catch((thrown) => thrown)
    expect([aborted.name, LockLostError.find(aborted)]).toEqual(['AbortError', undefined])
  })

  test('takes only that name, with the locks below it, and frees it for others', async () => {
    const [lost, kept] = [await space.acquire('a'), await space.acquire('b')]
    const below = await space.acquire('c', { parent: lost })
    await cluster.makeLost('s', 'a')
    expect([lost.held, below.held, kept.held]).toEqual([false, false, true])
    await expect(cluster.makeLost('s', 'a')).rejects.toThrow('no program holds s/a')
    expect((await cluster.makeBusy('s', 'a')).held).toBe(true)
  })
})

test('programs of one cluster meet, also in a deadlock, and those of two clusters do not', async () => {
  await using apart = await testCluster()
  const other = await cluster.connect()
  const [mine, theirs] = [space.as('mine'), other.lockspace('s').as('theirs')]
  await Promise.all([mine.acquire('a'), theirs.acquire('b'), apart.lockspace('s').acquire('a')])
  const waits = [mine.acquire('b'), theirs.acquire('a')]
  await expect(Promise.race(waits)).rejects.toBeInstanceOf(LockDeadlockError)
  await cluster.close()
  await Promise.allSettled(waits)
  expect(other.canGrant).toBe(false)
})

test('a program may take thousands of locks at once, and its end frees them', async () => {
  const other = await cluster.connect()
  const names = Array.from({ length: 5_000 }, (_, at) => `name/${at}`)
  await Promise.all(names.map((name) => other.lockspace('s').acquire(name)))
  await other.close()
  expect(await cluster.locks()).toEqual([])
})

test('a program that polls does not stop the timers of others', async () => {
  const busy = await cluster.makeBusy('s', 'a')
  setTimeout(() => busy.release(), 1)
  let tries = 0
  while ((await space.tryAcquire('a')) === undefined) tries += 1
  expect(tries).toBeGreaterThan(0)
})

test('a time limit on a conversion that cannot wait is accepted', async () => {
  const lock = await cluster.lockspace('s').acquire('a')
  await lock.convert('PR', { timeoutMs: 100 })
  await lock.convert('EX', { timeoutMs: 100, noQueue: true })
  expect(lock.mode).toBe('EX')
})

describe('a time-out names what was in the way', () => {
  const range = (start, end) => ({ range: { start, end } })
  const whyNot = (options) => space.acquire('f', { ...options, timeoutMs: 1 }).catch(String)

  test('among many ranges, for each of two calls at once', async () => {
    const starts = Array.from({ length: 1_500 }, (_, at) => 10 * at)
    await Promise.all(starts.map((start) => cluster.makeBusy('s', 'f', range(start, start + 4))))
    expect(await Promise.all([whyNot(range(0, 0)), whyNot(range(14_990, 15_000))])).toEqual([
      expect.stringMatching(/in the range 0-4 for [\d.]+ m?s$/),
      expect.stringMatching(/in the range 14990-14994 for [\d.]+ m?s$/),
    ])
  })

  test('which is the waiter ahead, for a free range', async () => {
    await cluster.makeBusy('s', 'f', range(0, 100))
    space.enqueue({ name: 'f', mode: 'EX', ...range(40, 60), label: 'repair' })
    expect(await whyNot(range(500, 600))).toMatch(/waits for EX in the range 40-60 \("repair"\)$/)
    expect(await space.whoHas('f', range(500, 600))).toBeUndefined()
  })
})

test('a program lists the locks of its session', async () => {
  const { handle } = await cluster.lockspace('s').acquire('own')
  const locks = await Array.fromAsync(cluster.locks({ filter: { session: handle.session } }))
  expect(locks).toMatchObject([{ resource: { name: 'own' } }])
})

describe('tokens rise from one cluster to the next', () => {
  afterEach(() => void vi.useRealTimers())

  /** The tokens of a new cluster: of a plain lock, of each use of a kept one, and in a list. */
  async function tokensOf(start = testCluster) {
    await using next = await start()
    const tokens = []
    for (const keep of [false, true, true, true]) {
      await next.lockspace('s').request('a', { keep }, ({ token }) => tokens.push(token))
    }
    const { token } = await next.lockspace('s').acquire('a')
    expect(await next.locks()).toMatchObject([{ token }])
    return [...tokens, token]
  }
  const expectRising = (tokens) => {
    expect(tokens.filter((token, at) => token <= tokens[at - 1] || token >= 2n ** 63n)).toEqual([])
  }

  test('also when many begin at once, and a faked date stands still or jumps', async () => {
    const tokens = []
    for (const now of [new Date('2300-01-01'), 0, Date.now()]) {
      vi.useFakeTimers({ now })
      for (let count = 0; count < 20; count += 1) tokens.push(...(await tokensOf()))
      vi.useRealTimers()
    }
    expectRising(tokens)
  })

  test('also in the next test file, which loads the client anew', async () => {
    const tokens = await tokensOf()
    // Very many clusters in a row may be a few ms ahead of the clock.
    await realDelay(100)
    vi.resetModules()
    vi.useFakeTimers({ now: 0 })
    const anew = await import('../../src/testing/index.ts')
    expectRising([...tokens, ...(await tokensOf(anew.testCluster))])
  })
})

describe('`makeBusy` works at the first call', () => {
  const nothing = () => undefined
  const keep = (program, mode) => program.lockspace('s').request('a', { keep: true, mode }, nothing)
  afterEach(() => void vi.useRealTimers())

  test.each([
    ['a read', () => readWriteLock(space, 'a').read(nothing)],
    ['a kept lock', () => keep(cluster, 'EX')],
    ['a release that nobody awaits', async () => (await space.acquire('a')).release()],
    [
      'kept locks of several programs, one of them closed',
      async () => {
        const programs = await Promise.all([1, 2, 3].map(() => cluster.connect()))
        for (const program of programs) await keep(program, 'PR')
        await programs[0].close()
      },
    ],
    [
      'a long run of calls',
      async () => {
        for (let count = 0; count < 499; count += 1) await space.request('b', nothing)
        await keep(cluster, 'EX')
      },
    ],
  ])('after %s', async (_, before) => {
    vi.useFakeTimers()
    await before()
    expect((await cluster.makeBusy('s', 'a', { range: { start: 0, end: 9 } })).held).toBe(true)
    expect(await space.tryAcquire('a', { keep: true })).toBeUndefined()
  })

  test('but refuses a kept lock that is in use', async () => {
    await readWriteLock(space, 'a').read(async (lock) => {
      await expect(cluster.makeBusy('s', 'a')).rejects.toThrow(/busy.*PR is held by/)
      expect(lock.held).toBe(true)
    })
  })
})

describe('the locks of `acquireAll`', () => {
  test('are free after `unlock`, which may be repeated', async () => {
    await using held = await acquireAll(space, ['a', 'b', 'a'])
    await held.unlock()
    expect(await cluster.locks()).toEqual([])
    await held.unlock()
    expect(() => held.assertHeld()).toThrow('was unlocked')
  })

  test('are all free when `unlock` reports the loss of one', async () => {
    const held = await acquireAll(space, ['a', 'b'])
    await cluster.makeLost('s', 'a')
    await expect(held.unlock()).rejects.toBeInstanceOf(LockLostError)
    expect(await cluster.locks()).toEqual([])
  })
})
