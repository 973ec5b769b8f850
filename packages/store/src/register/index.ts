/** Connects a membership machine with a store. `createNode` and `joinCluster` use it. */

// Only for programs of earlier releases.
export {
  /** @deprecated Internal to Holdfast. */ defaultName,
  /** @deprecated Internal to Holdfast. */ isWildcard,
  /** @deprecated Internal to Holdfast. */ reachableHost,
} from './own-place.ts'
export { type HostRegister, openRegister, type Register, type RegisterOptions } from './register.ts'
