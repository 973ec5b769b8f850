/**
 * The *journal*: a second record in the store, in which processes share the events that start a wait. It is
 * apart from the cluster's record, because a write to that one is a member's sign of life.
 *
 * An entry stays true for ever, so a lost, stale or unavailable journal only makes a wait longer.
 */
import type { Millis } from '@holdfast/primitives'
import { hasShape, isListOf, isOneOf, isText } from '@holdfast/primitives/internal'
import { isUpTo } from './check-view.ts'
import { MEMBERS_MAX } from './limits.ts'
import type { ProcessId } from './view.ts'

/** States that an event, such as the death of a process, happened at least `ageMs` ago. */
export interface JournalEntry {
  readonly event: string
  readonly ageMs: Millis
}

export interface Journal {
  readonly format: 1
  /** The address under which the writer knew the store. */
  readonly place: string
  /** The most recently updated entry comes first. */
  readonly entries: readonly JournalEntry[]
}

/** Room for the death and the eviction of each member. */
const ENTRIES_MAX = 2 * MEMBERS_MAX
const DEATH = 'death '

export const isJournal = hasShape<Journal>(
  {
    format: isOneOf([1]),
    place: isText(4_096),
    entries: isListOf(
      hasShape<JournalEntry>({ event: isText(256), ageMs: isUpTo(Number.MAX_SAFE_INTEGER) }, {}),
      ENTRIES_MAX,
    ),
  },
  {},
) as (value: unknown) => value is Journal

export function deathOf({ incarnation, node }: ProcessId): string {
  return `${DEATH}${node}/${incarnation}`
}

export function isDeath(event: string): boolean {
  return event.startsWith(DEATH)
}

/** The entries that hold at this address. Time spent watching a copy says nothing about the original. */
export function entriesAt(journal: Journal | undefined, place: string): readonly JournalEntry[] {
  return journal?.entries.filter(({ event }) => journal.place === place || isDeath(event)) ?? []
}

/** The journal with these entries; `undefined` when they add nothing. */
export function withEntries(
  journal: Journal | undefined,
  place: string,
  added: readonly JournalEntry[],
): Journal | undefined {
  const known = entriesAt(journal, place)
  const ages = new Map(known.map(({ event, ageMs }) => [event, ageMs]))
  const newer = added.filter(({ event, ageMs }) => ageMs > (ages.get(event) ?? -1))
  if (newer.length === 0) return undefined
  const rest = known.filter(({ event }) => !newer.some((entry) => entry.event === event))
  return { format: 1, place, entries: [...newer, ...rest].slice(0, ENTRIES_MAX) }
}
