/**
 * A transport with length-prefixed frames over TCP, TLS and Unix sockets. It is cheaper than WebSockets, but
 * cannot pass through an HTTP proxy.
 */

import type { RenewableTransport } from '@holdfast/transport/internal'
import { socketTransport } from '@holdfast/transport/internal/sockets'
import type { SocketTransportOptions } from '@holdfast/transport/socket-options'
import { tcpProtocol } from './internal.ts'

/** A transport for the addresses `tcp://host:port`, `tls://host:port` and `unix:/path`. The token proves the role in `channel.remote`. */
export function tcpTransport(options: SocketTransportOptions): RenewableTransport {
  return socketTransport(options, [tcpProtocol])
}
