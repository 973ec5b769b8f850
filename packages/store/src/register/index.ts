/** Connects a membership state machine to a store. `createNode` and `joinCluster` use it. */

export { type ProofOfDeath, publishDeaths } from './publish-deaths.ts'
export { type HostRegister, openRegister, type Register, type RegisterOptions } from './register.ts'
