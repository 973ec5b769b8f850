/** Turns a ledger into the calls for a new route. Each call has a weight, by which the sender paces them. */
import type { LedgerEntry, LedgerPlace } from '@holdfast/lock-engine/messages'
import type { Instant } from '@holdfast/primitives'
import type { CompletionEvent } from '../machine/session-words.ts'
import type { LockCall, SessionCall } from '../messages.ts'
import { entryOf } from './held-lock.ts'
import type { Ledger } from './ledger.ts'
import { RECLAIMS_MAX } from './messages.ts'
import { OWN_CALL } from './words.ts'

/** A `reclaim` has at most about so many bytes, so that it fits into a frame. */
const BYTES_MAX = 24_000
const ENTRY_BYTES = 90

/** What ends at the client, because no node can repeat it. */
export interface Settled {
  readonly completions: readonly CompletionEvent[]
  /** Calls that may have had their effect. A second attempt could hit something else. */
  readonly doubts: readonly number[]
}

/** Call this before `replay`. Takes those locks and calls from the ledger that the new route will not get. */
export function settle(ledger: Ledger): Settled {
  const calls = ledger.unanswered.values()
  const doubts = calls.filter(
    ({ kind }) => kind === 'purge' || kind === 'revoke' || kind === 'order',
  )
  for (const { call } of doubts) ledger.take(call)
  const unlocks = calls.filter((call) => call.kind === 'unlock')
  const gone = unlocks.length === 0 ? new Set<number>() : locksThatGo(ledger, unlocks)
  const ended = gone.size === 0 ? [] : ledger.strike(gone)
  const completions = ended.map(
    ({ kind, call, lock }): CompletionEvent => ({
      kind: 'completion',
      call,
      lock,
      outcome: kind === 'cancel' ? 'nothing-to-cancel' : 'unlocked',
    }),
  )
  return { completions, doubts: doubts.map(({ call }) => call) }
}

/**
 * The locks whose unlock has ended for certain: the client has heard of their end, or of that of their parent. A lock that
 * was to become an orphan goes, too, because the last node may hold that orphan already.
 */
function locksThatGo(
  { held, unanswered }: Ledger,
  unlocks: readonly Extract<LockCall, { kind: 'unlock' }>[],
): ReadonlySet<number> {
  const asked = new Map<number, number | undefined>()
  for (const call of unanswered.each()) if ('resource' in call) asked.set(call.lock, call.parent)
  const parentOf = (lock: number): number | undefined =>
    held.get(lock)?.rare?.parent ?? asked.get(lock)
  const isKnown = (lock: number): boolean => held.has(lock) || asked.has(lock)
  const isRooted = (lock: number | undefined): boolean =>
    lock === undefined || (isKnown(lock) && isRooted(parentOf(lock)))
  const hasOrphans = unlocks.some(({ orphan }) => orphan === true)
  const parents = new Set(hasOrphans ? [...held.keys(), ...asked.keys()].map(parentOf) : [])
  const isLeft = (lock: number): boolean =>
    !parents.has(lock) && (held.has(lock) || isAdopting(unanswered, lock))
  const going = unlocks.filter(
    ({ lock, orphan }) => !isRooted(lock) || (orphan === true && isLeft(lock)),
  )
  return new Set(going.map(({ lock }) => lock))
}

function isAdopting(unanswered: Ledger['unanswered'], lock: number): boolean {
  return unanswered.each().some((call) => call.kind === 'adopt' && call.lock === lock)
}

/** The ledger may change only by the answers to these very calls. */
export function* replay(ledger: Ledger, now: Instant): Generator<SessionCall, void> {
  const [isEmpty, calls] = [ledger.size === 0, ledger.unanswered.values()]
  for (const [space, terms] of ledger.spaces)
    yield { kind: 'open-space', call: OWN_CALL, space, ...terms, again: true }
  yield* entries(ledger, now)
  yield* calls
  const places = calls.flatMap((call): LedgerPlace[] => {
    const known = ledger.places.get(call.call)
    if (known === undefined || !('lock' in call)) return []
    return [
      {
        call: call.call,
        lock: call.lock,
        place: known.place,
        waitedMs: Math.max(0, Math.floor(now - known.since)),
      },
    ]
  })
  for (let at = 0; at < places.length; at += RECLAIMS_MAX) {
    yield {
      kind: 'reclaim',
      call: OWN_CALL,
      entries: [],
      places: places.slice(at, at + RECLAIMS_MAX),
    }
  }
  if (!isEmpty) yield { kind: 'reclaims-end', call: OWN_CALL }
}

/** A lock has a higher number than its parent, so parents come first. */
function* entries({ held }: Ledger, now: Instant): Generator<SessionCall, void> {
  let some: LedgerEntry[] = []
  let bytes = 0
  for (const number of held.keys()) {
    const lock = held.get(number)
    if (lock === undefined) continue
    const entry = entryOf(number, lock, now)
    const { resource, value } = entry
    bytes += ENTRY_BYTES + 2 * (resource.space.length + resource.name.length)
    if (lock.rare !== undefined) bytes += 8 * ENTRY_BYTES + (value?.bytes.length ?? 0)
    if (some.push(entry) < RECLAIMS_MAX && bytes < BYTES_MAX) continue
    yield { kind: 'reclaim', call: OWN_CALL, entries: some, places: [] }
    some = []
    bytes = 0
  }
  if (some.length > 0) yield { kind: 'reclaim', call: OWN_CALL, entries: some, places: [] }
}

export function weightOf(call: SessionCall): number {
  return call.kind === 'reclaim' ? call.entries.length + call.places.length : 1
}
