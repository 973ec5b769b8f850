/**
 * What only the sibling packages need. It may change with any release.
 * @module
 */

export { NO_EXTENSIONS } from './by-store/extension-note.ts'
export { evictionOf } from './by-store/shared-waits.ts'
export type { FoundAnewOptions, FoundedAnew } from './by-voters/found-anew.ts'
export type {
  AttachedItem,
  Attachment,
  AttachmentChange,
  AttachmentPort,
  AttachmentSource,
  AttachmentVersion,
} from './model/attachment.ts'
export {
  attachmentOf,
  hashOf,
  isAttachedItem,
  RECORD_ITEM_BYTES_MAX,
  sizeOfItem,
} from './model/attachment.ts'
export type { Ballot } from './model/ballot.ts'
export type { DurableRecord } from './model/durable-record.ts'
export type { MembershipFact } from './model/events.ts'
export type { Nearby, RegisterAnswer } from './model/inputs.ts'
export type { JournalEntry } from './model/journal.ts'
export { deathOf, isJournal } from './model/journal.ts'
export { DATA_LENGTH_MAX } from './model/limits.ts'
export type { MembershipMessage } from './model/messages.ts'
export type { RegisterRequest } from './model/outputs.ts'
export { type Electorate, isQuorum } from './model/quorum.ts'
export { formatRefusal } from './model/record-formats.ts'
export type { RecordVersion, SharedRecord } from './model/shared-record.ts'
export { sharedRecordRefusal, versionOf } from './model/shared-record.ts'
export { keepaliveMs, type StoreTiming } from './model/store-timing.ts'
export type { TableOperation, TableRow, TableSupport, WriteLimit } from './model/table.ts'
export { extensionMs, outlastMs } from './model/timing.ts'
export { driftUpgradeCommand, nameTiming, TIMINGS } from './model/timing-profiles.ts'
export type {
  FormerVoters,
  Ghost,
  ProcessId,
  StoreTerms,
  ViewMember,
  ViewNote,
  ViewVoter,
} from './model/view.ts'
export { isNewcomer } from './model/view.ts'
export { type Declaration, declareDead } from './register/declaration.ts'
export type { Call, Calls, Directory, Host, Steps, StoredText } from './register/io.ts'
export { entriesIn, evictedIn, listKey } from './register/public-keys.ts'
export { RegisterCore } from './register/register.ts'
export { StoredJournal } from './register/stored-journal.ts'
export { waitOutMs } from './rules/agreed-timing.ts'
export type { StoreStatus } from './rules/agreement.ts'
export { allowsLinks, isLegacyProtocol, sendsOnlyDifferences } from './rules/protocol.ts'
export type { QuorumReport, VoterStatus } from './rules/quorum-report.ts'
export type { MemberStatus, Seat } from './rules/status.ts'
