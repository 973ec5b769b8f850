/**
 * A transport over WebSockets, with one port for nodes and clients. The listener admits only processes with the
 * right token, and never a browser.
 */
export { type AdmissionLimits, admissionLimits } from './admission.ts'
export { ADMISSION_LIMITS } from './deprecated.ts'
export { isLoopback } from './loopback.ts'
export {
  loopbackMarkAgeMs,
  loopbackMarksKeptMs,
  loopbackPort,
  markLoopbackPort,
  publishLoopbackToken,
  readLoopbackToken,
  tokenFolders,
} from './loopback-token.ts'
export type {
  Refusal,
  TlsSettings,
  Tokens,
  WebSocketTransportOptions,
} from './options.ts'
export { type RenewableTransport, webSocketTransport } from './ws-transport.ts'
