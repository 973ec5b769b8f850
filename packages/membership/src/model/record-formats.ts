/**
 * The formats of the record on a node's disk. Each release reads all earlier ones.
 *
 *     number  written by         what it has
 *     1       320cae5            views with `settled`, without a timing; tokens are `epoch * 2^40 + counter`
 *     1       57f3d7ca and on    views with `lastActive`; tokens are `(founded + epoch) * 2^28 + counter`;
 *                                a node that is alone may add the field `saved`
 *
 * The two share a number, so their views tell them apart. A new optional field keeps the number. Any other change
 * takes the next one, which older releases refuse. The driver's files around the record have a number of their
 * own (`record-slot.ts`), which is 1 in all releases.
 *
 * A migration happens in memory, and the next ordinary write stores its result. So a crash finds the old record or the new one.
 */
import { FOUNDED_MAX, VOTERS_DEFAULT } from './limits.ts'
import type { MembershipTiming } from './timing.ts'

/** The format that this release writes. */
export const RECORD_FORMAT = 1

/** An epoch of 320cae5 has as many fencing tokens as this many eras. */
const ERAS_PER_EPOCH = 2 ** 12

type Fields = Readonly<Record<string, unknown>>

/**
 * Why this release cannot read a record of that format, in words for the operator. `undefined` when it can, and for a
 * damaged record. Ask before you change anything in the folder of the record.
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
  if (isFirstView(view) && foundedOf(view) > FOUNDED_MAX) {
    return `this release cannot give higher fencing tokens than view ${view.epoch} of 320cae5 gave; stay with 320cae5`
  }
  return undefined
}

/** The record in today's format, still unchecked. `timing` is the node's own, for views that have none. */
export function migrate(record: unknown, timing: MembershipTiming): unknown {
  if (!isObject(record)) return record
  const withView = (owner: Fields): Fields =>
    isFirstView(owner['view']) ? { ...owner, view: migrateView(owner['view'], timing) } : owner
  const { accepted } = record
  return withView(isObject(accepted) ? { ...record, accepted: withView(accepted) } : record)
}

/** The parts of a view of 320cae5 that the migration reads. */
interface FirstView {
  readonly epoch: number
  readonly settled: unknown
  readonly members: readonly Fields[]
  readonly voters: readonly unknown[]
}

function isFirstView(view: unknown): view is FirstView {
  if (!isObject(view) || !('settled' in view) || 'lastActive' in view) return false
  const { epoch, members, voters } = view
  return typeof epoch === 'number' && Array.isArray(members) && Array.isArray(voters)
}

/** All nodes get the same view, as they had the same timing. No lease rests on it, because its members have stopped. */
function migrateView(view: FirstView, timing: MembershipTiming): Fields {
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

/** Begins the view's tokens above all that 320cae5 could give in it, whatever the time of day is. */
function foundedOf({ epoch }: FirstView): number {
  return (epoch + 1) * ERAS_PER_EPOCH - epoch
}

function isObject(value: unknown): value is Fields {
  return typeof value === 'object' && value !== null
}
