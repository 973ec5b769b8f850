/**
 * What only the sibling packages need. It may change with any release.
 * @module
 */

export type {
  AdmissionLimits,
  Refusal,
  RenewableTransport,
  TlsSettings,
  Tokens,
} from '@holdfast/transport/internal'
export { resolveAhead } from '@holdfast/transport/internal'
export { isLoopback } from '@holdfast/transport/socket-options'
export {
  loopbackMarkAgeMs,
  loopbackMarksKeptMs,
  loopbackPort,
  markLoopbackPort,
  publishLoopbackToken,
  publishNodeFile,
  readLoopbackToken,
  readNodeFiles,
  tokenFolders,
} from './loopback-token.ts'
