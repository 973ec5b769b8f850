import { EventEmitter } from 'node:events'
import type { Socket } from 'node:net'
import { afterEach, expect, test, vi } from 'vitest'
import { networkOf, Strangers } from '../src/sockets/unauthenticated.ts'

// This test plays the time of the module.
vi.mock('@holdfast/transport/timers', () => globalThis)

afterEach(() => void vi.useRealTimers())

test('a connection from the port of one that has just ended has its own deadline', () => {
  vi.useFakeTimers()
  const refusals: string[] = []
  const strangers = new Strangers({
    strangersMax: 10,
    patienceMs: 1_000,
    onRefusal: (_, reason) => refusals.push(reason),
  })
  const [old, young] = [fakeSocket(), fakeSocket()]
  strangers.admit(old)
  vi.advanceTimersByTime(500)
  // The system accepts the next connection before it tells that the last one is closed.
  strangers.admit(young)
  old.emit('close')
  vi.advanceTimersByTime(999)
  expect(refusals).toEqual([])
  vi.advanceTimersByTime(1)
  expect(refusals).toEqual(['no handshake within 1000 ms'])
  expect([old, young].map(({ destroyed }) => destroyed)).toEqual([false, true])
})

function fakeSocket(): Socket {
  const socket = Object.assign(new EventEmitter(), {
    remoteAddress: '10.0.0.1',
    remotePort: 50_000,
    destroyed: false,
    destroy() {
      socket.destroyed = true
    },
  })
  return socket as unknown as Socket
}

test.each([
  ['192.0.2.7', '192.0.2.7'],
  ['::ffff:192.0.2.7', '192.0.2.7'],
  ['2001:db8:1:2:3:4:5:6', '2001:db8:1:2::/64'],
  ['2001:db8::6', '2001:db8:0:0::/64'],
  ['2001:db8:1::4:5:6:7', '2001:db8:1:0::/64'],
  ['::2:3:4:5:6:7:8', '0:2:3:4::/64'],
  ['::1', '0:0:0:0::/64'],
  ['unknown', 'unknown'],
])('%s is counted as %s', (address, network) => {
  expect(networkOf(address)).toBe(network)
})
