/**
 * The *journal*: a second record in the store, in which processes share the events that start a wait. It is
 * apart from the cluster's record, because a write to that one is a member's sign of life.
 *
 * An entry stays true for ever, so a lost or unavailable journal only makes a wait longer.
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

interface StoredEntry extends JournalEntry {
  /** The sequence number of the newest record that a writer of this entry had seen. */
  readonly serial: number
}

/** The stored form. */
export interface Journal {
  readonly format: 1
  /** The address under which the writer knew the store. */
  readonly place: string
  /** The most recently updated entry comes first. */
  readonly entries: readonly StoredEntry[]
}

/** Room for the death and the eviction of each member. */
const ENTRIES_MAX = 2 * MEMBERS_MAX
const DEATH = 'death '
const isCount = isUpTo(Number.MAX_SAFE_INTEGER)

/** False for any other record, and for a journal of a later format. */
export const isJournal = hasShape<Journal>(
  {
    format: isOneOf([1]),
    place: isText(4_096),
    entries: isListOf(
      hasShape<StoredEntry>({ event: isText(1_024), ageMs: isCount, serial: isCount }, {}),
      ENTRIES_MAX,
    ),
  },
  {},
) as (value: unknown) => value is Journal

/** The name of the event of that process's death. */
export function deathOf({ incarnation, node }: ProcessId): string {
  return `${DEATH}${node}/${incarnation}`
}

/**
 * The name of an operator's declaration that nobody acts on this record any more, nor on a write that the store has
 * lost. A later start changes the stamp, and a later failover the timeline, so it cannot apply to them.
 */
export function deathOfAll(stamp: string, timeline: string | undefined): string {
  return `${DEATH}* ${stamp} ${timeline ?? ''}`
}

export function isDeath(event: string): boolean {
  return event.startsWith(DEATH)
}

/** The record beside which a process uses the journal. */
export interface JournalScope {
  readonly place: string
  readonly serial: number
}

/** Time spent watching a copy says nothing about the original. */
function keptAt(journal: Journal | undefined, place: string): readonly StoredEntry[] {
  return journal?.entries.filter(({ event }) => journal.place === place || isDeath(event)) ?? []
}

/** The entries that hold for this record. In an older one, as from a backup, dead members may have successors. */
export function entriesAt(
  journal: Journal | undefined,
  scope: JournalScope,
): readonly JournalEntry[] {
  return keptAt(journal, scope.place)
    .filter(({ serial }) => serial <= scope.serial)
    .map(({ event, ageMs }) => ({ event, ageMs }))
}

/** The journal with these entries; `undefined` when they add nothing. */
export function withEntries(
  journal: Journal | undefined,
  { place, serial }: JournalScope,
  added: readonly JournalEntry[],
): Journal | undefined {
  const known = new Map(keptAt(journal, place).map((entry) => [entry.event, entry]))
  const newer = added
    .filter(({ event, ageMs }) => ageMs > (known.get(event)?.ageMs ?? -1))
    .map((entry) => ({ ...entry, serial: Math.max(serial, known.get(entry.event)?.serial ?? 0) }))
  if (newer.length === 0) return undefined
  for (const { event } of newer) known.delete(event)
  return { format: 1, place, entries: [...newer, ...known.values()].slice(0, ENTRIES_MAX) }
}
