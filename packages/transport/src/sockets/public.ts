/** The names that an adapter over sockets passes on to its users. Their types do not need those of Node.js. */
export { admissionLimits } from './admission.ts'
export { isLoopback } from './loopback.ts'
export type { SocketTransportOptions } from './options.ts'
