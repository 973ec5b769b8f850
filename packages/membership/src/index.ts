/**
 * Determines which nodes are in the cluster, and whether this one may act: identity, heartbeats, quorum,
 * agreed views and leases.
 *
 * The package is a pure state machine. Messages, timestamps and disk results go in; messages, records and
 * views come out. It knows no locks, sockets or clocks. Use it for any work that at most one node at a time
 * may do.
 */
export { type FoundAnewOptions, type FoundedAnew, foundAnew } from './by-voters/found-anew.ts'
export { createMembership, type Membership } from './membership.ts'
export type {
  AttachedItem,
  Attachment,
  AttachmentChange,
  AttachmentPort,
  AttachmentSource,
  AttachmentVersion,
} from './model/attachment.ts'
export type { Ballot } from './model/ballot.ts'
export { parseMessage } from './model/check-message.ts'
export type { DurableRecord } from './model/durable-record.ts'
export type { MembershipFact } from './model/events.ts'
export type { MembershipInput, Nearby, RegisterAnswer } from './model/inputs.ts'
export type { JournalEntry } from './model/journal.ts'
export type { MembershipMessage } from './model/messages.ts'
export type { MembershipOptions, StoreOptions } from './model/options.ts'
export type { MembershipOutput, RegisterRequest } from './model/outputs.ts'
export type { RecordVersion, SharedRecord } from './model/shared-record.ts'
export type { StoreTiming } from './model/store-timing.ts'
export type { TableOperation, TableRow, TableSupport, WriteLimit } from './model/table.ts'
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
export type {
  Ghost,
  ProcessId,
  StoreTerms,
  View,
  ViewMember,
  ViewNote,
  ViewVoter,
} from './model/view.ts'
export type { StoreStatus } from './rules/agreement.ts'
export type { QuorumReport, VoterStatus } from './rules/quorum-report.ts'
export type { MemberStatus, MembershipStatus, Seat } from './rules/status.ts'
