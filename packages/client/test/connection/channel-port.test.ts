import type { SessionCall } from '@holdfast/session'
import { createCallReader } from '@holdfast/session/wire'
import type { Channel, ChannelEvents, SendResult } from '@holdfast/transport'
import { expect, test } from 'vitest'
import { createChannelPort } from '../../src/connection/channel-port.ts'
import { turn } from '../support/setting.ts'

const frameBytesMax = 65_536
const unlock = (call: number): SessionCall => ({ kind: 'unlock', call, lock: 1 })

/** A channel whose results a test sets, with the frames that came out at its other end. */
function scene(): {
  readonly port: ReturnType<typeof createChannelPort>
  readonly arrived: readonly SessionCall[]
  says: SendResult
  drain(): void
} {
  const reader = createCallReader({ frameBytesMax })
  const arrived: SessionCall[] = []
  let events: ChannelEvents | undefined
  const channel = {
    remote: { cluster: 'c', node: 'n', incarnation: 'i', role: 'peer' },
    dialed: true,
    send(frame: Uint8Array) {
      const read = reader.decode(frame)
      if (!read.ok) throw new Error(read.reason)
      arrived.push(...read.items)
      return given.says
    },
    receive(receiver: ChannelEvents) {
      events = receiver
    },
    close: () => undefined,
    pause: () => undefined,
    resume: () => undefined,
  } as Channel
  const port = createChannelPort(channel, frameBytesMax)
  port.receive({ onEvents: () => undefined, onClose: () => undefined })
  const given = {
    port,
    arrived,
    says: 'sent' as SendResult,
    drain() {
      given.says = 'sent'
      events?.onWritable?.()
    },
  }
  return given
}

test('calls wait while the channel is full, pings do not, and the order of calls stays', async () => {
  const given = scene()
  given.says = 'full'
  for (let call = 1; call <= 3_000; call += 1) given.port.send(unlock(call))
  await turn()
  const sent = given.arrived.length
  expect(sent).toBeLessThan(3_000)
  given.port.send({ kind: 'ping', call: 9_999, sent: 0 })
  expect(given.arrived.at(-1)).toMatchObject({ kind: 'ping' })
  given.port.send(unlock(3_001))
  await turn()
  expect(given.arrived).toHaveLength(sent + 1)
  given.drain()
  const calls = given.arrived.filter(({ kind }) => kind === 'unlock').map(({ call }) => call)
  expect(calls).toEqual(Array.from({ length: 3_001 }, (_, index) => index + 1))
})

test('the few calls of a turn go out together, and the first of many calls go out early', async () => {
  const given = scene()
  for (let call = 1; call <= 47; call += 1) given.port.send(unlock(call))
  expect(given.arrived).toHaveLength(0)
  given.port.send(unlock(48))
  expect(given.arrived).toHaveLength(48)
  for (let call = 49; call <= 143; call += 1) given.port.send(unlock(call))
  expect(given.arrived).toHaveLength(48)
  given.port.send(unlock(144))
  expect(given.arrived).toHaveLength(144)
  given.port.send(unlock(145))
  await turn()
  expect(given.arrived).toHaveLength(145)
  for (let call = 146; call <= 193; call += 1) given.port.send(unlock(call))
  expect(given.arrived).toHaveLength(193)
})

test('all that waits goes out before the end, also when the channel is full', async () => {
  const given = scene()
  given.says = 'full'
  for (let call = 1; call <= 3_000; call += 1) given.port.send(unlock(call))
  await turn()
  given.port.close('asked')
  expect(given.arrived).toHaveLength(3_000)
})
