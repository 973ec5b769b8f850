import { expect, test } from 'vitest'
import { inTime } from '../../src/programs/jobs.ts'
import { Process } from '../../src/programs/process.ts'
import { useSystem } from '../../src/programs/virtual-system.ts'

/** A process stands still from 0 to 3,000 ms. A call with a limit of 100 ms begins at 500 ms, and ends at the given time. */
function callThatEndsAt(end: number): Promise<void> {
  let now = 0
  const clock = { now: () => now, after: () => undefined }
  useSystem(clock as never)
  const process = new Process('p1', [], clock)
  process.stall(3_000, true)
  now = 500
  const call = inTime(process, 100, Promise.resolve())
  now = end
  return call
}

test('a call that begins while its process stalls has its time afterwards', async () => {
  await expect(callThatEndsAt(3_100)).resolves.toBeUndefined()
})

test('a call that is late after the stall is a violation', async () => {
  await expect(callThatEndsAt(3_700)).rejects.toThrow('took 700 ms of 100')
})
