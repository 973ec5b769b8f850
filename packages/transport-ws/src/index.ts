/**
 * A transport over WebSockets, with one port for nodes and clients. The listener admits only processes with the
 * right token, and never a browser.
 */
export { admissionLimits } from '@holdfast/transport/socket-options'
export { type WebSocketTransportOptions, webSocketTransport } from './ws-transport.ts'
