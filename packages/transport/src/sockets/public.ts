/** The names that an adapter over sockets passes on to its users. Their types do not need those of Node.js. */
export { type AdmissionLimits, admissionLimits } from './admission.ts'
export { isLoopback } from './loopback.ts'
export type {
  Refusal,
  RenewableTransport,
  SocketTransportOptions,
  TlsSettings,
  Tokens,
} from './options.ts'
