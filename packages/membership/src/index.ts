/**
 * Determines which nodes are in the cluster, and whether this one may act: identity, heartbeats, quorum,
 * agreed views and leases.
 *
 * The package is a pure state machine. Messages, timestamps and disk results go in; messages, records and
 * views come out. It knows no locks, sockets or clocks. Use it for any work that at most one node at a time
 * may do.
 */
export { foundAnew } from './by-voters/found-anew.ts'
export { createMembership, type Membership } from './membership.ts'
export { parseMessage } from './model/check-message.ts'
export type { MembershipInput } from './model/inputs.ts'
export type { MembershipOptions, StoreOptions } from './model/options.ts'
export type { MembershipOutput } from './model/outputs.ts'
export {
  checkTiming,
  leaseMs,
  type MembershipTiming,
  ORDERED_PROMISE_MAX,
  TIMING_DEFAULT,
  TIMING_FAST,
  TIMING_WAN,
  waitMs,
} from './model/timing.ts'
export type { View } from './model/view.ts'
export type { MembershipStatus } from './rules/status.ts'
