/**
 * The formats of the record on a node's disk. Each release reads all earlier ones.
 *
 *     number  variant   contents
 *     1       legacy    views with `settled`, without a timing; tokens are `epoch * 2^40 + counter`
 *     1       current   views with `lastActive`; tokens are `(founded + epoch) * 2^28 + counter`;
 *                       a single-node cluster may add the field `saved`
 *
 * The legacy variant predates 0.2.0. The two share a number, and are distinguished by their views. A new
 * optional field keeps the number. Any other change increments it, and older releases then refuse the record.
 * The driver's file format around the record has its own number (`record-slot.ts`), which is 1 in all
 * releases.
 *
 * Migration happens in memory, and the next ordinary write persists it. So a crash leaves either the old
 * record or the new one.
 */
import { FOUNDED_MAX, VOTERS_DEFAULT } from './limits.ts'
import type { MembershipTiming } from './timing.ts'

/** The format that this release writes. */
export const RECORD_FORMAT = 1

/** One epoch of the legacy format spans the fencing tokens of this many eras. */
const ERAS_PER_EPOCH = 2 ** 12

type Fields = Readonly<Record<string, unknown>>

/**
 * An error message for the operator if this release cannot read the record's format. `undefined` if it can,
 * and for a corrupt record. Call this before changing anything in the data directory.
 */
export function formatRefusal(record: unknown): string | undefined {
  if (!isObject(record)) return undefined
  const { format } = record
  if (typeof format === 'number' && format > RECORD_FORMAT) {
    return (
      `the record was written by a newer release: it has format ${format}, and this release reads up to ` +
      `format ${RECORD_FORMAT}; start the node with the newer release`
    )
  }
  const { view } = record
  if (isLegacyView(view) && foundedOf(view) > FOUNDED_MAX) {
    return `this release cannot give higher fencing tokens than view ${view.epoch} of the first 0.1.0 gave; stay with that release`
  }
  return undefined
}

/**
 * The record in the current format, not yet validated. `timing` is the node's own, for views that have none.
 */
export function migrate(record: unknown, timing: MembershipTiming): unknown {
  if (!isObject(record)) return record
  const withView = (owner: Fields): Fields =>
    isLegacyView(owner['view']) ? { ...owner, view: migrateView(owner['view'], timing) } : owner
  const { accepted } = record
  return withView(isObject(accepted) ? { ...record, accepted: withView(accepted) } : record)
}

/** The parts of a legacy view that the migration reads. */
interface LegacyView {
  readonly epoch: number
  readonly settled: unknown
  readonly members: readonly Fields[]
  readonly voters: readonly unknown[]
}

function isLegacyView(view: unknown): view is LegacyView {
  if (!isObject(view) || !('settled' in view) || 'lastActive' in view) return false
  const { epoch, members, voters } = view
  return typeof epoch === 'number' && Array.isArray(members) && Array.isArray(voters)
}

/** All nodes get the same view, as they had the same timing. No lease rests on it, because its members have stopped. */
function migrateView(view: LegacyView, timing: MembershipTiming): Fields {
  const { settled, members, ...rest } = view
  const voters = view.voters.length
  return {
    ...rest,
    lastActive: settled,
    founded: foundedOf(view),
    members: members.map((member) => ({ ...member, speaks: 1 })),
    protocol: 1,
    timing,
    replaces: [],
    ...(voters > VOTERS_DEFAULT ? { votersMax: voters } : {}),
  }
}

/**
 * Starts the view's tokens above all that the legacy format could issue in it, regardless of the wall clock.
 */
function foundedOf({ epoch }: LegacyView): number {
  return (epoch + 1) * ERAS_PER_EPOCH - epoch
}

function isObject(value: unknown): value is Fields {
  return typeof value === 'object' && value !== null
}
