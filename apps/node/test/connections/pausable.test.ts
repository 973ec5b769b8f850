/** A transport need not be able to pause. */
import { expect, test } from 'vitest'
import { pausable } from '../../src/gateway/pausable.ts'

test('the frames of a paused client wait up to a bound, and come after the pause', async () => {
  let adapter = {}
  let floods = 0
  let frames = 0
  const channel = pausable(
    { send: () => 'full', receive: (events) => (adapter = events) },
    () => floods++,
  )
  channel.receive({ onFrame: () => frames++, onClose: () => undefined })
  channel.send(new Uint8Array(1))
  expect(channel.queuedBytes).toBeGreaterThan(0)
  adapter.onWritable()
  expect(channel.queuedBytes).toBe(0)

  channel.pause()
  const frame = new Uint8Array(2 ** 20)
  for (let count = 0; count < 32; count += 1) adapter.onFrame(frame)
  expect([frames, floods]).toEqual([0, 1])
  channel.resume()
  await expect.poll(() => frames).toBe(31)
})
