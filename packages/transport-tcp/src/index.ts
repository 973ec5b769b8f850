/**
 * A transport with plain frames over TCP, TLS and Unix sockets. It costs less than WebSockets, but passes no proxy for
 * HTTP.
 */
import {
  type RenewableTransport,
  type SocketProtocol,
  type SocketTransportOptions,
  socketTransport,
} from '@holdfast/transport/sockets'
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

/** A transport for the addresses `tcp://host:port`, `tls://host:port` and `unix:/path`. The token proves the role in `channel.remote`. */
export function tcpTransport(options: SocketTransportOptions): RenewableTransport {
  return socketTransport(options, [tcpProtocol])
}
