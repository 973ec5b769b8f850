/** On loopback a session goes on only when the node has ended the connection. So the port must say truly who has. */
import { expect, test, vi } from 'vitest'
import { createChannelPort } from '../../src/connection/channel-port.ts'

async function portAfter(results: string[]) {
  const channel = { send: vi.fn(() => results.shift()), close: vi.fn(), receive: vi.fn() }
  const onClose = vi.fn()
  const port = createChannelPort(channel, 65_536)
  port.receive({ onEvent: vi.fn(), onClose })
  for (const call of [1, 2, 3]) {
    port.send({ kind: 'ping', call, sent: 0 })
    await Promise.resolve()
  }
  return { channel, onClose }
}

test('a call that meets the end of the connection does not make that end its own', async () => {
  const { channel, onClose } = await portAfter(['refused'])
  channel.receive.mock.lastCall[0].onClose('reset')
  expect(onClose.mock.calls).toEqual([['reset']])
  expect(channel.send).toHaveBeenCalledOnce()
})

test('the port ends a connection whose queue overflows', async () => {
  const { channel, onClose } = await portAfter(['full', 'refused'])
  expect(onClose.mock.calls).toEqual([['the connection takes nothing more']])
  expect(channel.close).toHaveBeenCalledOnce()
})
