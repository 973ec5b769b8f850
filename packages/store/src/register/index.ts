/** Connects a membership state machine to a store. `createNode` and `joinCluster` use it. */

export type { PairCredentials, PeerKeys } from './pair-credentials.ts'
export type { ProofOfDeath } from './publish-deaths.ts'
export { publishDeaths } from './publish-deaths.ts'
export type { HostRegister, Register, RegisterOptions } from './register.ts'
export { openRegister } from './register.ts'
