import { setTimeout as delay } from 'node:timers/promises'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { fileLocks } from '../../src/files/index.ts'
import type { Cluster } from '../../src/index.ts'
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

test.for([true, false])('a finished job is not repeated (marker: %s)', async (leaveMark) => {
  const { cluster, other } = await setUp()
  const run: Run = (one, name, job) =>
    recipes.runOnce(of(one), name, { atLeastMs: 600_000, takeOver: true, leaveMark }, job)
  const work = await begin(run, cluster)
  const second = run(other, 'a', vi.fn())
  await delay(10)
  const closing = cluster.close(leaveMark ? LONG : { drainMs: 500 })
  work.finish()
  await closing
  expect([await work.done, await second]).toEqual([true, false])
})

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
  await expect(closing).rejects.toMatchObject({ code: 'lock-lost' })
})

test('a wrong option closes nothing', async () => {
  const { cluster } = await setUp()
  await expect(cluster.close({ drain: 5 } as never)).rejects.toThrow(/drain/)
  await of(cluster).acquire('a')
})
