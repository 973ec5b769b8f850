/** A tunnel may listen on the port of its target, and its own socket may get the port of the dialer by chance. */
import type { Socket } from 'node:net'
import { expect, test } from 'vitest'
import { endsAtListener, isDirect } from '../src/sockets/direct.ts'

const dialer = { localPort: 50_000, remotePort: 7_400 }
const listener = { localPort: 7_400, remotePort: 50_000 }

function between(ports: object, address: string): Socket {
  return { ...ports, localAddress: address, remoteAddress: address } as Socket
}

test.each([
  ['the same socket', true, '127.0.0.1', undefined],
  ['the same socket, at a listener for IPv4 and IPv6', true, '::ffff:127.0.0.1', undefined],
  ['the same ports at another address', false, '::1', undefined],
  ['the same ports and addresses on another machine', false, '127.0.0.1', 'elsewhere'],
])('%s: direct is %s', (_, expected, address, network) => {
  const header = endsAtListener(between(listener, address), undefined, network)
  expect(isDirect(between(dialer, '127.0.0.1'), header)).toBe(expected)
})
