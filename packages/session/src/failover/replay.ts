/**
 * Turns a ledger into the calls that reclaim a session on its new node. Each call has a weight, for flow
 * control.
 *
 * Invariant: a call that is unsafe to repeat is never replayed. The old node may have executed it without
 * answering, and a second `purge`, for example, could free orphans created since. `settle` completes such
 * calls locally.
 */
import type { LedgerEntry, LedgerPlace } from '@holdfast/lock-engine/internal'
import type { Instant } from '@holdfast/primitives'
import { OWN_CALL } from '../connection/types.ts'
import type { CompletionEvent } from '../contract/session-types.ts'
import type { Ledger } from '../ledger/ledger.ts'
import { entryOf, isGranted, type SessionLock } from '../ledger/session-lock.ts'
import type { LockCall, SessionCall, SessionEvent } from '../model/messages.ts'
import { RECLAIMS_MAX } from '../model/route-messages.ts'

/** A `reclaim` has at most about so many bytes, so that it fits into a frame. */
const BYTES_MAX = 24_000
const ENTRY_BYTES = 90
/** A busy node does a batch of work for each frame, however few locks it has. So few frames may lie before a ping. */
const FRAME_WEIGHT_MIN = RECLAIMS_MAX / 2
const IN_DOUBT = {
  outcome: 'unknown',
  reason:
    'the session has failed over, so the lock may be an orphan or free: try `acquireOrphan`, or take such locks with `persistent`',
} as const

/**
 * The events that complete the calls which cannot be replayed. The ledger must get them before `replay`. A lock that was
 * to become an orphan is dropped, because the previous node may already hold that orphan.
 */
export function settle({ unrepeatable }: Ledger): readonly SessionEvent[] {
  const doubts: number[] = []
  const ends: CompletionEvent[] = []
  for (const { asked, lock } of unrepeatable) {
    if (lock === undefined) doubts.push(asked.call.call)
    // A node refuses the unlock of a parent.
    if (lock === undefined || isParent(lock)) continue
    const queued = lock.links?.queued
    if (queued) ends.push(endedByUnlock(queued))
    // A persistent lock becomes an orphan even without the call, unless a pending conversion has changed that.
    const isCertain = isGranted(lock) && lock.rare?.persistent === true && !queued
    ends.push({ ...endedByUnlock(asked.call as LockCall), ...(!isCertain && IN_DOUBT) })
  }
  return [{ kind: 'failing-over', doubts }, ...ends]
}

function endedByUnlock({ kind, call, lock }: LockCall): CompletionEvent {
  const outcome = kind === 'cancel' ? 'nothing-to-cancel' : 'unlocked'
  return { kind: 'completion', call, lock, outcome }
}

/**
 * `total`: how many calls were sent to earlier nodes. During the replay, granted locks may change only through the
 * answers to these. Each step reads one call, or one frame of locks. A completion ends a call that needs no node.
 */
export function* replay(
  ledger: Ledger,
  total: number,
  now: Instant,
): Generator<SessionCall | CompletionEvent, void> {
  const { isEmpty } = ledger
  const places: LedgerPlace[] = []
  for (const [space, params] of ledger.spaces)
    yield { kind: 'open-space', call: OWN_CALL, space, ...params, again: true }
  yield* entries(ledger, now)
  for (const { asked, lock, place } of ledger.sentCalls(total)) {
    const { call } = asked
    const isOver = lock?.state === 'gone' && (call.kind === 'unlock' || call.kind === 'cancel')
    yield isOver ? endedByUnlock(call) : call
    if (place === undefined || !('lock' in call)) continue
    const waitedMs = Math.max(0, Math.floor(now - place.since))
    places.push({ call: call.call, lock: call.lock, place: place.place, waitedMs })
  }
  for (let at = 0; at < places.length; at += RECLAIMS_MAX) {
    const some = places.slice(at, at + RECLAIMS_MAX)
    yield { kind: 'reclaim', call: OWN_CALL, entries: [], places: some }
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

export function weightOf(call: SessionCall | CompletionEvent): number {
  if (call.kind !== 'reclaim') return 1
  return Math.max(FRAME_WEIGHT_MIN, call.entries.length + call.places.length)
}
