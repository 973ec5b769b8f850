/**
 * What only the sibling packages need. It may change with any release.
 * @module
 */

export { evictionOf } from './by-store/shared-waits.ts'
export {
  attachmentOf,
  isAttachedItem,
  RECORD_ITEM_BYTES_MAX,
  sizeOfItem,
} from './model/attachment.ts'
export { deathOf, isJournal } from './model/journal.ts'
export { type Electorate, isQuorum } from './model/quorum.ts'
export { formatRefusal } from './model/record-formats.ts'
export { sharedRecordRefusal, versionOf } from './model/shared-record.ts'
export { extensionMs, outlastMs } from './model/timing.ts'
export { driftUpgradeCommand, nameTiming, TIMINGS } from './model/timing-profiles.ts'
export { isNewcomer } from './model/view.ts'
export type { Call, Calls, Directory, Host, Steps, StoredText } from './register/io.ts'
export { RegisterCore } from './register/register.ts'
export { StoredJournal } from './register/stored-journal.ts'
export { waitOutMs } from './rules/agreed-timing.ts'
