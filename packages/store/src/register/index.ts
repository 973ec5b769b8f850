/** Connects a membership state machine to a store. `createNode` and `joinCluster` use it. */

// Kept for backward compatibility.
export {
  /** @deprecated Internal to Holdfast. */ defaultName,
  /** @deprecated Internal to Holdfast. */ isWildcard,
  /** @deprecated Internal to Holdfast. */ reachableHost,
} from './own-place.ts'
export { type ProofOfDeath, publishDeaths } from './publish-deaths.ts'
export { type HostRegister, openRegister, type Register, type RegisterOptions } from './register.ts'
