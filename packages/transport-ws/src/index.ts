/**
 * A transport over WebSockets, with one port for nodes and clients. The listener admits only processes with the
 * right token, and never a browser.
 */
export {
  type AdmissionLimits,
  admissionLimits,
  type Refusal,
  type RenewableTransport,
  type TlsSettings,
  type Tokens,
} from '@holdfast/transport/socket-options'
export { type WebSocketTransportOptions, webSocketTransport } from './ws-transport.ts'
