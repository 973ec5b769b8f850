/**
 * What only the sibling packages need. It may change with any release.
 * @module
 */
import type { SocketProtocol } from '@holdfast/transport/internal/sockets'
import { dialTcp } from './tcp-dialer.ts'
import { serveTcp } from './tcp-listener.ts'

/** Plain frames, for a `socketTransport` that has further protocols on its port. */
export const tcpProtocol: SocketProtocol = {
  schemes: { readable: 'tcp', encrypted: 'tls', local: 'unix' },
  forms: 'tcp://host:port, tls://host:port or unix:/path',
  // The first frame is short, so its length begins with 0. No request of HTTP does, so a browser cannot get in.
  firstByte: 0,
  isAddress: ({ protocol, host, port, href }) =>
    protocol === 'unix:' || (port !== '' && href.replace(/\/$/, '') === `${protocol}//${host}`),
  dial: dialTcp,
  serve: serveTcp,
}
