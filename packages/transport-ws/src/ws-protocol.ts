/** WebSockets as one protocol among others on a port. */
import type { SocketProtocol } from '@holdfast/transport/internal/sockets'
import { dialWebSocket } from './ws-dialer.ts'
import { serveWebSockets } from './ws-listener.ts'

/** WebSockets, for a `socketTransport` that has further protocols on its port. */
export const webSocketProtocol: SocketProtocol = {
  schemes: { readable: 'ws', encrypted: 'wss' },
  forms: 'ws://host:port or wss://host:port/path',
  isAddress: ({ hash, username }) => hash === '' && username === '',
  dial: dialWebSocket,
  serve: serveWebSockets,
}
