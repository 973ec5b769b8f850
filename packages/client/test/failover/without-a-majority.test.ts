// @module-tag slow
/** Each call can end while nodes answer and none can grant. */
import { expect, test, vi } from 'vitest'
import { CallRefusedError, LockTimeoutError } from '../../src/base/errors.ts'
import { requestAll, runOnce } from '../../src/recipes/index.ts'
import { webLocks } from '../../src/web-locks/index.ts'
import { inTime, SeveralNodes } from '../support/several-nodes.ts'

// A web lock that must not wait gives up after an interval of 5 s.
vi.mock('@holdfast/transport/timers', async (original) => ({
  ...(await original<object>()),
  setInterval: (task: () => void, ms: number) => setInterval(task, ms / 100),
}))

function withoutMajority(): SeveralNodes {
  const nodes = new SeveralNodes(['n1'])
  nodes.withoutAuthority.add('n1')
  return nodes
}

test('runOnce ends with its time limit', async () => {
  await using cluster = await withoutMajority().connect()
  const running = runOnce(cluster.lockspace('s'), 'job', () => 0, { atLeastMs: 1, timeoutMs: 20 })
  await expect(inTime(running)).rejects.toThrow(LockTimeoutError)
})

test('requestAll ends with its time limit', async () => {
  await using cluster = await withoutMajority().connect()
  const all = requestAll(cluster.lockspace('s'), ['a', 'b'], () => 0, { timeoutMs: 20 })
  await expect(inTime(all)).rejects.toThrow(LockTimeoutError)
})

test('openLockspace ends with its time limit or its signal, and leaves nothing open', async () => {
  const nodes = withoutMajority()
  await using cluster = await nodes.connect()
  const limited = cluster.openLockspace('s', { timeoutMs: 20 })
  await expect(inTime(limited)).rejects.toThrow(CallRefusedError)
  const signal = AbortSignal.timeout(20)
  await expect(inTime(cluster.openLockspace('s', { signal }))).rejects.toThrow(/timeout/)
  nodes.withoutAuthority.clear()
  await using space = await cluster.openLockspace('s', { create: 'new', timeoutMs: 60_000 })
  expect(space.name).toBe('s')
})

test('web locks: ifAvailable and query give up, and a request that may wait goes on', async () => {
  const nodes = withoutMajority()
  await using cluster = await nodes.connect()
  const locks = webLocks(cluster)
  const waiting = locks.request('a', () => 'granted')
  const brief: Promise<unknown>[] = [
    locks.request('b', { ifAvailable: true }, () => 0),
    locks.query(),
  ]
  await Promise.all(brief.map((call) => expect(inTime(call)).rejects.toThrow(LockTimeoutError)))
  nodes.withoutAuthority.clear()
  expect(await inTime(waiting)).toBe('granted')
})
