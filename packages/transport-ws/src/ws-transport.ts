import type { RenewableTransport } from '@holdfast/transport/internal'
import { socketTransport } from '@holdfast/transport/internal/sockets'
import type { SocketTransportOptions } from '@holdfast/transport/socket-options'
import { webSocketProtocol } from './ws-protocol.ts'

/** This process's identity, and whom it admits. */
export interface WebSocketTransportOptions extends Omit<SocketTransportOptions, 'socketPath'> {}

/**
 * A transport over WebSockets. Peers and clients use one port, and the subprotocol and the token tell them
 * apart. The token proves the role in `channel.remote`.
 */
export function webSocketTransport(options: WebSocketTransportOptions): RenewableTransport {
  return socketTransport(options, [webSocketProtocol])
}
