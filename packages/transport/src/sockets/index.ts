/**
 * What adapters over TCP, TLS and Unix sockets share: listening, the limits on connections, and the proof of the
 * token. An adapter adds a `SocketProtocol`.
 */

export { customTransport } from '../custom/custom-transport.ts'
export {
  isTransportOption,
  loadTransport,
  type ResolvedTransport,
  resolveTransport,
} from '../custom/option.ts'
export type { Admitted, Door, Verdict } from './acceptor.ts'
export { type AdmissionLimits, admissionLimits } from './admission.ts'
export { CLOSE_MS, createReading, placeOf, readAhead } from './channel-parts.ts'
export { endsAtListener, isDirect } from './direct.ts'
export { failureOfConnection, failureOfStatus, SHOWN_MAX } from './failure.ts'
export { isLoopback } from './loopback.ts'
export type {
  Refusal,
  RenewableTransport,
  SocketTransportOptions,
  TlsSettings,
  Tokens,
} from './options.ts'
export { roleOf, SUBPROTOCOLS } from './options.ts'
export { localPidIn, ownProcessName } from './process-name.ts'
export { type Answer, answerChallenge, bearer, SCHEME, withKey } from './proof.ts'
export type { Dial, Side, SocketProtocol } from './protocol.ts'
export { lookupInTurn } from './round-robin-lookup.ts'
export { socketPathOf } from './socket-path.ts'
export { socketTransport } from './socket-transport.ts'
export { dialerTls } from './tls.ts'
