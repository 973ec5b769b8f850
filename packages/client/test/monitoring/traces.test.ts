/** The error channel tells of the calls that fail for the program, and of no inner try. */
import { tracingChannel } from 'node:diagnostics_channel'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { fileLocks } from '../../src/files/index.ts'
import { requestAll, runOnce, semaphore } from '../../src/recipes/index.ts'
import { testCluster } from '../../src/testing/index.ts'
import { webLocks } from '../../src/web-locks/index.ts'

const nothing = () => undefined
let [cluster, space, busy, errors, ends] = []
const listeners = {
  error: ({ error }) => errors.push(error),
  asyncEnd: ({ outcome, error }) => ends.push({ outcome, error }),
}

beforeEach(async () => {
  cluster = await testCluster()
  space = cluster.lockspace('s')
  busy = await cluster.makeBusy('s', 'a/1')
  ;[errors, ends] = [[], []]
  tracingChannel('holdfast:acquire').subscribe(listeners)
})
afterEach(() => {
  tracingChannel('holdfast:acquire').unsubscribe(listeners)
  return cluster.close()
})

/** Unlocks the busy lock when so many calls wait. */
async function freeAfter(waiters, call) {
  const waiting = async () => (await cluster.locks()).filter(({ wanted }) => wanted).length
  await expect.poll(waiting).toBe(waiters)
  await busy.unlock()
  await call
}

test.each([
  ['tryAcquire', () => space.tryAcquire('a/1')],
  ['a semaphore with a free slot', () => semaphore(space, 'a', { slots: 2 }).request(nothing)],
  [
    'a semaphore that waits',
    async () => {
      await space.acquire('a/2')
      await freeAfter(2, semaphore(space, 'a', { slots: 2 }).request(nothing))
    },
  ],
  ['requestAll', () => freeAfter(1, requestAll(space, ['a/1', 'b'], nothing))],
  ['runOnce elsewhere', () => runOnce(space, 'a/1', nothing, { atLeastMs: 0 })],
  [
    'runOnce that finds a marker',
    async () => {
      const options = { atLeastMs: 1, dueAt: Date.now() }
      for (const _ of [0, 1]) await runOnce(space, 'b', nothing, options)
    },
  ],
  [
    'tryLock of a file',
    async () =>
      (await fileLocks(cluster, { lockspace: 's' }).open('a/1')).tryLock({ mode: 'read' }),
  ],
  [
    'a web lock with `ifAvailable`',
    () => {
      const locks = webLocks(cluster)
      return locks.request('w', () => locks.request('w', { ifAvailable: true }, nothing))
    },
  ],
  [
    'makeBusy',
    () => space.request('k', { keep: true }, nothing).then(() => cluster.makeBusy('s', 'k')),
  ],
])('%s publishes its tries, and no error', async (_, call) => {
  await call()
  expect(errors).toEqual([])
  expect(ends.filter(({ error }) => error !== undefined)).toEqual([])
  expect(ends.some(({ outcome }) => outcome !== 'granted')).toBe(true)
})

test.each([
  ['noQueue', () => space.acquire('a/1', { noQueue: true }), 'denied'],
  ['tryAcquire', () => space.tryAcquire('a/1', { signal: AbortSignal.abort() }), 'cancelled'],
  ['requestAll', () => requestAll(space, ['a/1', 'b'], nothing, { timeoutMs: 1 }), 'timed-out'],
  ['a semaphore', () => semaphore(space, 'a', { slots: 1 }).acquire({ timeoutMs: 1 }), 'timed-out'],
])('a failure of %s is published once', async (_, call, outcome) => {
  const error = await call().catch((thrown) => thrown)
  expect(errors).toEqual([error])
  expect(ends.at(-1)).toEqual({ outcome, error })
})
