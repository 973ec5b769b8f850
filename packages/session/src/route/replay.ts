/**
 * Turns a ledger into the calls that reclaim a session on its new node. Each call has a weight, for flow
 * control.
 *
 * Invariant: a call that is unsafe to repeat is never replayed. The old node may have executed it without
 * answering, and a second `purge`, for example, could free orphans created since. `settle` completes such
 * calls locally.
 */
import type { LedgerEntry, LedgerPlace } from '@holdfast/lock-engine/messages'
import type { Instant } from '@holdfast/primitives'
import type { Ledger, OpenCall } from '../ledger/ledger.ts'
import { entryOf, isGranted, type SessionLock } from '../ledger/session-lock.ts'
import type { LockCall, SessionCall, SessionEvent } from '../model/messages.ts'
import { RECLAIMS_MAX } from '../model/route-messages.ts'
import { OWN_CALL } from './types.ts'

/** A `reclaim` has at most about so many bytes, so that it fits into a frame. */
const BYTES_MAX = 24_000
const ENTRY_BYTES = 90

/** These may have had their effect, and a second attempt could hit something else. */
const NOT_REPEATED: readonly string[] = ['purge', 'revoke', 'order']

/** The events that complete the calls which cannot be replayed. The ledger must get them before `replay`. */
export function settle(ledger: Ledger): readonly SessionEvent[] {
  const calls = ledger.sentCalls()
  const doubts = calls.flatMap(({ asked: { call } }) =>
    NOT_REPEATED.includes(call.kind) ? [call.call] : [],
  )
  const going = locksThatGo(calls)
  const ends = calls.flatMap(({ asked, lock }): SessionEvent[] => {
    if (lock === undefined || !going.has(lock)) return []
    const { kind, call, lock: number } = asked.call as LockCall
    const outcome = kind === 'cancel' ? 'nothing-to-cancel' : 'unlocked'
    return [{ kind: 'completion', call, lock: number, outcome }]
  })
  return [{ kind: 'moving', doubts }, ...ends]
}

/**
 * The locks whose unlock has certainly completed, because their request has. A lock that was to become an
 * orphan is dropped too, because the previous node may already hold that orphan.
 */
function locksThatGo(calls: readonly OpenCall[]): ReadonlySet<SessionLock> {
  const going = new Set<SessionLock>()
  for (const { asked, lock } of calls) {
    if (asked.call.kind !== 'unlock' || lock === undefined) continue
    // A node refuses the unlock of a parent.
    if (isParent(lock)) continue
    if (lock.state === 'gone' || asked.call.orphan === true) going.add(lock)
  }
  return going
}

/**
 * `calls`: those sent to earlier nodes. During the replay, granted locks may change only through the answers
 * to these.
 */
export function* replay(
  ledger: Ledger,
  calls: readonly OpenCall[],
  now: Instant,
): Generator<SessionCall, void> {
  const { isEmpty } = ledger
  for (const [space, params] of ledger.spaces)
    yield { kind: 'open-space', call: OWN_CALL, space, ...params, again: true }
  yield* entries(ledger, now)
  for (const { asked, state } of calls) if (state !== 'ended') yield asked.call
  const places = calls.flatMap(({ asked: { call }, place: known }): LedgerPlace[] => {
    if (known === undefined || !('lock' in call)) return []
    const waitedMs = Math.max(0, Math.floor(now - known.since))
    return [{ call: call.call, lock: call.lock, place: known.place, waitedMs }]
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

/** The numbers of all locks, each after its parent. No step reads more than one lock and its ancestors. */
function* parentsFirst(locks: Ledger['locks']): Generator<number, void> {
  const parents = new Set<number>()
  function* fromRoot(number: number): Generator<number, void> {
    if (parents.has(number)) return
    const lock = locks.get(number)
    if (lock?.rare?.parent !== undefined) yield* fromRoot(lock.rare.parent)
    if (lock !== undefined && isParent(lock)) parents.add(number)
    yield number
  }
  for (const number of locks.scan()) {
    if (locks.get(number)?.links === undefined) yield number
    else yield* fromRoot(number)
  }
}

function* entries({ locks }: Ledger, now: Instant): Generator<SessionCall, void> {
  let some: LedgerEntry[] = []
  let bytes = 0
  for (const number of parentsFirst(locks)) {
    const lock = locks.get(number)
    if (lock === undefined || !isGranted(lock)) continue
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

function isParent({ links }: SessionLock): boolean {
  return links !== undefined && links.grantedChildren > 0
}

export function weightOf(call: SessionCall): number {
  return call.kind === 'reclaim' ? call.entries.length + call.places.length : 1
}
