/**
 * Tells which nodes are in the cluster, and whether this one may act: identity, heartbeats, quorum, agreed
 * views and authority leases.
 *
 * The package is a pure machine. Messages, instants and the answers of a disk go in. Messages, records and
 * views come out. It knows no locks, sockets or clocks. Use it for any work that at most one node at a time
 * may do.
 */
export type { Ballot } from './ballot.ts'
export { parseMessage } from './check-message.ts'
export type { DurableRecord } from './durable-record.ts'
export type { MembershipFact } from './facts.ts'
export type { FoundAnewOptions, FoundedAnew } from './found-anew.ts'
export { foundAnew } from './found-anew.ts'
export type { MembershipInput } from './inputs.ts'
export type { Membership } from './membership.ts'
export { createMembership } from './membership.ts'
export type { MembershipMessage } from './messages.ts'
export type { MembershipOptions } from './options.ts'
export type { MembershipOutput } from './outputs.ts'
export type { Electorate } from './quorum.ts'
export { isQuorum } from './quorum.ts'
export type { QuorumReport, VoterStatus } from './quorum-report.ts'
export { formatRefusal } from './record-formats.ts'
export type { MemberStatus, MembershipStatus, Seat } from './status.ts'
export type { MembershipTiming } from './timing.ts'
export {
  checkTiming,
  leaseMs,
  ORDERED_PROMISE_MAX,
  TIMING_DEFAULT,
  TIMING_FAST,
  TIMING_WAN,
  waitMs,
} from './timing.ts'
export { TIMINGS } from './timing-words.ts'
export type { Ghost, ProcessId, View, ViewMember, ViewNote, ViewVoter } from './view.ts'
export { isNewcomer } from './view.ts'
