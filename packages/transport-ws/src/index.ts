/**
 * A transport over WebSockets, with one port for nodes and clients. The listener admits only processes with the
 * right token, and never a browser.
 */
export {
  type AdmissionLimits,
  admissionLimits,
  isLoopback,
  type Refusal,
  type RenewableTransport,
  type TlsSettings,
  type Tokens,
} from '@holdfast/transport/socket-options'
export { ADMISSION_LIMITS } from './deprecated.ts'
export {
  loopbackMarkAgeMs,
  loopbackMarksKeptMs,
  loopbackPort,
  markLoopbackPort,
  publishLoopbackToken,
  readLoopbackToken,
  tokenFolders,
} from './loopback-token.ts'
export {
  type WebSocketTransportOptions,
  webSocketTransport,
} from './ws-transport.ts'
