/** Tells operators which sessions of former members a recovery waits for. */
import type { Instant, Millis } from '@holdfast/primitives'
import type { PendingEntries } from '@holdfast/recovery/internal'
import type { AwaitedSessions } from '@holdfast/session/internal'
import type { NodeFact } from '../model/outputs.ts'

const LISTED_MAX = 16
/** Running clients fail over sooner, so a routine restart logs nothing. */
const NOTICEABLE_MS: Millis = 1_000

export function awaitedSessions(
  pending: PendingEntries,
  now: Instant,
): AwaitedSessions | undefined {
  if (pending.isEmpty) return undefined
  const entries = pending.list(now).toSorted((a, b) => b.waitMs - a.waitMs)
  // A session may have several routes. The entry without an id stands for unknown sessions.
  const known = new Map(entries.filter(({ id }) => id !== '').map((one) => [one.id, one]))
  const sessions = [...known.values()]
    .slice(0, LISTED_MAX)
    .map(({ id, node, program }) => ({ id, node, ...(program && { program }) }))
  return { count: known.size, sessions, waitMs: entries[0]?.waitMs ?? 0 }
}

/** Reports each wait once, when it has held up an active view noticeably. */
export class SessionWaitWatch {
  #dueAt: Instant | undefined

  check(pending: PendingEntries, now: Instant): NodeFact | undefined {
    if (pending.isEmpty) this.#dueAt = undefined
    if (pending.deadline(now) === undefined) return undefined
    this.#dueAt ??= now + NOTICEABLE_MS
    if (now < this.#dueAt) return undefined
    this.#dueAt = Infinity
    const awaited = awaitedSessions(pending, now)
    return awaited && { kind: 'awaiting-sessions', ...awaited }
  }
}
