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
export { ADMISSION_LIMITS } from './deprecated.ts'
// Only for programs of earlier releases.
export {
  /** @deprecated Internal to Holdfast. */ isLoopback,
  /** @deprecated Internal to Holdfast. */ loopbackMarkAgeMs,
  /** @deprecated Internal to Holdfast. */ loopbackMarksKeptMs,
  /** @deprecated Internal to Holdfast. */ loopbackPort,
  /** @deprecated Internal to Holdfast. */ markLoopbackPort,
  /** @deprecated Internal to Holdfast. */ publishLoopbackToken,
  /** @deprecated Internal to Holdfast. */ readLoopbackToken,
  /** @deprecated Internal to Holdfast. */ tokenFolders,
} from './internal.ts'
export { type WebSocketTransportOptions, webSocketTransport } from './ws-transport.ts'
