import crypto from 'node:crypto'
import { expect, test, vi } from 'vitest'
import { isPoolFull } from '../src/adapter/thread-pool.ts'

test('a program that blocks does not take the pool for full', async () => {
  // As the event loop does, this delivers the result after the timers that are due.
  using _ = vi
    .spyOn(crypto, 'randomBytes')
    .mockImplementation((_, done) => setTimeout(() => setImmediate(done), 1))
  const isFull = isPoolFull(20)
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 40)
  expect(await isFull).toBe(false)
})
