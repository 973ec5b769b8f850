import { delay } from '@holdfast/transport/timers'
import { expect, onTestFinished, test, vi } from 'vitest'
import { useTimeoutClock } from '../../src/base/waiting.ts'
import { setting } from '../support/setting.ts'

vi.mock('@holdfast/transport/timers', { spy: true })

test('the waits after a time limit stay within 250 ms, although timers round up', async () => {
  const { cluster } = await setting()
  const waits: number[] = []
  const wait = (ms: number, task: () => void) => {
    waits.push(ms)
    const timer = setImmediate(task)
    return () => clearImmediate(timer)
  }
  onTestFinished(useTimeoutClock({ now: () => 0, wait }))
  vi.mocked(delay).mockClear()
  const acquiring = cluster.lockspace('orders').acquire('a', { timeoutMs: 12.1 })
  await expect(acquiring).rejects.toThrow('no node has answered')
  waits.push(...vi.mocked(delay).mock.calls.map(([ms]) => Number(ms)))
  expect(waits).toHaveLength(2)
  expect(waits.reduce((sum, ms) => sum + Math.ceil(ms), 0)).toBeLessThanOrEqual(12.1 + 250)
})
