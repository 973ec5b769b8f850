/**
 * What only the sibling packages need. It may change with any release.
 * @module
 */

export { evictionOf } from './by-store/shared-waits.ts'
export { isAttachedItem } from './model/attachment.ts'
export { deathOf, entriesAt, isJournal, type Journal, withEntries } from './model/journal.ts'
export { type Electorate, isQuorum } from './model/quorum.ts'
export { formatRefusal } from './model/record-formats.ts'
export { sharedRecordRefusal } from './model/shared-record.ts'
export { isRolledBack, nextSighting, type Sighting, versionOf } from './model/sighting.ts'
export { driftUpgradeCommand, nameTiming, TIMINGS } from './model/timing-profiles.ts'
export { isNewcomer } from './model/view.ts'
