import { expect, test } from 'vitest'
import { FlushScheduler } from '../../src/gateway/flush-scheduler.ts'

test('`queued` shares the write of the next event, or gets its own soon', async () => {
  let writes = 0
  const next = new FlushScheduler(() => {
    writes += 1
  })
  next.plan({ kind: 'queued' })
  await Promise.resolve()
  expect(writes).toBe(0)
  next.plan({ kind: 'completion' })
  next.plan({ kind: 'completion' })
  await Promise.resolve()
  expect(writes).toBe(1)
  next.plan({ kind: 'queued' })
  await expect.poll(() => writes).toBe(2)
})
