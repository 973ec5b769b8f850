import {
  type RenewableTransport,
  type SocketProtocol,
  type SocketTransportOptions,
  socketTransport,
} from '@holdfast/transport/sockets'
import { dialWebSocket } from './ws-dialer.ts'
import { serveWebSockets } from './ws-listener.ts'

/** Who this process is, and whom it lets in. */
export interface WebSocketTransportOptions extends Omit<SocketTransportOptions, 'socketPath'> {}

/** WebSockets, for a `socketTransport` that has further protocols on its port. */
export const webSocketProtocol: SocketProtocol = {
  schemes: { readable: 'ws', encrypted: 'wss' },
  forms: 'ws://host:port or wss://host:port/path',
  isAddress: ({ hash, username }) => hash === '' && username === '',
  dial: dialWebSocket,
  serve: serveWebSockets,
}

/**
 * A transport over WebSockets. Peers and clients use one port, and the subprotocol and the token tell them
 * apart. The token proves the role in `channel.remote`.
 */
export function webSocketTransport(options: WebSocketTransportOptions): RenewableTransport {
  return socketTransport(options, [webSocketProtocol])
}
