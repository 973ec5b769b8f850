import { AsyncLocalStorage } from 'node:async_hooks'
import { EventEmitter } from 'node:events'
import { setTimeout as delay } from 'node:timers/promises'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { fileLocks } from '../../src/files/index.ts'
import { asRunningWork, type Cluster } from '../../src/index.ts'
import * as recipes from '../../src/recipes/index.ts'
import { testCluster } from '../../src/testing/index.ts'
import { webLocks } from '../../src/web-locks/index.ts'

/** Longer than any test may run. */
const LONG = { drainMs: 3_600_000 }
const REFUSED = { code: 'session-closed' }
const of = (cluster: Cluster) => cluster.lockspace('shop')

type Run = (cluster: Cluster, name: string, body: () => Promise<unknown>) => Promise<unknown>
const kinds = {
  request: (cluster, name, body) => of(cluster).request(name, body),
  limits: (cluster, name, body) =>
    of(cluster).request(name, { timeoutMs: 600_000, maxHoldMs: 600_000 }, body),
  keep: (cluster, name, body) => of(cluster).request(name, { keep: true }, body),
  write: (cluster, name, body) => recipes.readWriteLock(of(cluster), name).write(body),
  all: (cluster, name, body) => recipes.requestAll(of(cluster), [name, `${name}2`], body),
  slot: (cluster, name, body) => recipes.semaphore(of(cluster), name, { slots: 1 }).request(body),
  runOnce: (cluster, name, body) =>
    recipes.runOnce(of(cluster), name, { atLeastMs: 0, takeOver: true }, body),
  web: (cluster, name, body) => webLocks(cluster).request(name, body),
  async acquire(cluster, name, body) {
    await using _ = await of(cluster).acquire(name)
    await body()
  },
  async file(cluster, name, body) {
    await using file = await fileLocks(cluster).open(name)
    await file.lock({ mode: 'write' })
    await body()
    await file.unlock({ start: 5, length: 5 })
  },
} satisfies Record<string, Run>

async function setUp() {
  const other = await testCluster()
  onTestFinished(() => other.close())
  return { other, cluster: await other.connect() }
}

/** Starts work on the name `a`. It goes on with `rest` at `finish`. */
async function begin(run: Run, cluster: Cluster, rest?: () => unknown) {
  const [started, gate] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()]
  const done = run(cluster, 'a', async () => {
    started.resolve()
    await gate.promise
    await rest?.()
  })
  await Promise.race([started.promise, done])
  return { done, finish: gate.resolve }
}

const stateOf = (closing: Promise<void>) => Promise.race([closing, delay(100, 'open')])

describe.each(Object.entries<Run>(kinds))('%s', (_, run) => {
  test('ends under its lock, while waiting and new calls are refused', async () => {
    const { cluster } = await setUp()
    const [work, never] = [await begin(run, cluster), vi.fn()]
    const waiting = run(cluster, 'a', never)
    await delay(10)
    const closing = cluster.close(LONG)
    await expect(waiting).rejects.toMatchObject(REFUSED)
    await expect(run(cluster, 'a', never)).rejects.toMatchObject(REFUSED)
    await expect(kinds.request(cluster, 'b', never)).rejects.toMatchObject(REFUSED)
    expect(await stateOf(closing)).toBe('open')
    work.finish()
    await Promise.all([work.done, closing])
    expect(never).not.toHaveBeenCalled()
  })

  test.for([run, kinds.request])('may be nested in running work (%#)', async (outer) => {
    const [{ cluster }, inner] = [await setUp(), vi.fn()]
    const work = await begin(outer, cluster, () => run(cluster, 'b', inner))
    const closing = cluster.close(LONG)
    work.finish()
    await Promise.all([work.done, closing])
    expect(inner).toHaveBeenCalledOnce()
  })
})

const outside = AsyncLocalStorage.snapshot()

type Call = () => Promise<unknown>
/** Each hides from an async stack trace who awaits the call. */
const detours: Record<string, (call: Call) => Promise<unknown>> = {
  queue: (call) =>
    new Promise((resolve) => {
      void Promise.resolve().then(async () => {
        const result = call()
        resolve(result)
        await result.catch(vi.fn())
      })
    }),
  listener: (call) =>
    new Promise((resolve, reject) => {
      const events = new EventEmitter().on('job', () => call().then(() => resolve(0), reject))
      setImmediate(() => events.emit('job'))
    }),
  timer: (call) =>
    new Promise((resolve, reject) => setTimeout(() => call().then(() => resolve(0), reject))),
  async 'later await'(call) {
    const result = call()
    result.catch(vi.fn())
    await delay(10)
    await result
  },
}

describe.each(Object.entries(detours))('a nested call behind a %s', (_, detour) => {
  async function drain(cluster: Cluster, call: Call) {
    const work = await begin(kinds.request, cluster, () => detour(call))
    const closing = cluster.close(LONG)
    await expect(kinds.request(cluster, 'new', vi.fn())).rejects.toMatchObject(REFUSED)
    work.finish()
    await Promise.all([work.done, closing])
  }

  test('is refused with the remedy in another async context', async () => {
    const { cluster } = await setUp()
    const call = () => outside(() => kinds.request(cluster, 'b', vi.fn()))
    await expect(drain(cluster, call)).rejects.toThrow('asRunningWork')
  })

  test.for(Object.entries<Run>(kinds))('goes on: %s', async ([, run]) => {
    const [{ cluster }, inner] = [await setUp(), vi.fn()]
    await drain(cluster, () => run(cluster, 'b', inner))
    expect(inner).toHaveBeenCalledOnce()
  })

  test.for(Object.entries<Run>(kinds))('goes on in asRunningWork: %s', async ([, run]) => {
    const [{ cluster }, inner] = [await setUp(), vi.fn()]
    await drain(cluster, () => outside(() => asRunningWork(() => run(cluster, 'b', inner))))
    expect(inner).toHaveBeenCalledOnce()
  })
})

describe.each([true, false])(
  'a hidden call that already waits (in its context: %s)',
  (isInside) => {
    test.for(Object.entries<Run>(kinds))('goes on: %s', async ([, run]) => {
      const { cluster, other } = await setUp()
      const rival = await begin(run, other)
      const call = () => run(cluster, 'a', vi.fn())
      const work = kinds.request(cluster, 'b', () =>
        detours.timer(isInside ? call : () => outside(() => asRunningWork(call))),
      )
      await delay(20)
      const closing = cluster.close(LONG)
      expect(await stateOf(closing)).toBe('open')
      rival.finish()
      await Promise.all([work, rival.done, closing])
    })
  },
)

test('what an ended callback has left behind is new work', async () => {
  const { cluster } = await setUp()
  const [work, gate] = [await begin(kinds.request, cluster), Promise.withResolvers<void>()]
  const leave = () => ({ late: gate.promise.then(() => kinds.request(cluster, 'c', vi.fn())) })
  const { late } = await of(cluster).request('b', () => asRunningWork(leave))
  const closing = cluster.close(LONG)
  gate.resolve()
  await expect(late).rejects.toMatchObject(REFUSED)
  work.finish()
  await Promise.all([work.done, closing])
})

test('a nested call that already waits goes on', async () => {
  const { cluster, other } = await setUp()
  const busy = await other.makeBusy('shop', 'b')
  const work = await begin(kinds.request, cluster, () => kinds.request(cluster, 'b', vi.fn()))
  work.finish()
  await delay(10)
  const closing = cluster.close(LONG)
  expect(await stateOf(closing)).toBe('open')
  busy.release()
  await Promise.all([work.done, closing])
})

test('a leader is told to stop, and leads until it has', async () => {
  const { cluster } = await setUp()
  const election = recipes.leaderElection(of(cluster), 'a')
  const leading = election.lead('me', async ({ signal }) => {
    await vi.waitUntil(() => signal.aborted, 60_000)
    await delay(100)
    return signal.reason
  })
  await election.follow()[Symbol.asyncIterator]().next()
  await delay(10)
  await cluster.close(LONG)
  expect(await leading).toMatchObject(REFUSED)
})

test.for([{ atLeastMs: 600_000 }, { tick: 1 }])(
  'a finished job is not repeated: %o',
  async (once) => {
    const { cluster, other } = await setUp()
    const run: Run = (one, name, job) =>
      recipes.runOnce(of(one), name, { ...once, takeOver: true }, job)
    const work = await begin(run, cluster)
    const second = run(other, 'a', vi.fn())
    await delay(10)
    const closing = cluster.close(LONG)
    work.finish()
    await closing
    expect([await work.done, await second]).toEqual([true, false])
  },
)

test.for([{ drainMs: 30 }, undefined])('a second close with %o ends the wait', async (how) => {
  const { cluster } = await setUp()
  const { signal } = await of(cluster).acquire('a')
  await Promise.all([cluster.close(LONG), cluster.close(how)])
  expect(signal.reason).toMatchObject({ code: 'lock-lost' })
})

test('a callback that awaits close waits only for the others', async () => {
  const { other: cluster } = await setUp()
  await cluster.makeBusy('shop', 'c')
  const work = await begin(kinds.request, cluster)
  const closing = of(cluster).request('b', () => cluster.close(LONG))
  expect(await stateOf(closing)).toBe('open')
  work.finish()
  await work.done
  await expect(closing).resolves.toBeUndefined()
})

test('a wrong option closes nothing', async () => {
  const { cluster } = await setUp()
  await expect(cluster.close({ drain: 5 } as never)).rejects.toThrow(/drain/)
  await of(cluster).acquire('a')
})
