/**
 * Makes deadlock detection treat a primary session and its branches as one party. A lock without `owner` or `alone`
 * belongs to its session's party, and a child lock lives in its parent's session, which may be a branch.
 *
 * Invariants:
 *
 * - J1: A session with such a lock has notified its node, so deadlock detection merges the sessions.
 * - J2: A call that would wait for such a lock in another session fails with `deadlock` at once. A master sees that
 *   only within one session, and a lockspace with `deadlockMs: 0` has no search that would end the wait.
 */
import { type Claim, isCompatible, overlaps, showKey } from '@holdfast/lock-engine/internal'
import type { Instant } from '@holdfast/primitives'
import type { AskedOfLock } from '../contract/session-types.ts'
import type { Ledger, OpenCall } from '../ledger/ledger.ts'
import { type Convert, isFirstCall, isOfParty, modeOf, pathOf } from '../ledger/session-lock.ts'
import type { Member } from './member.ts'

/** How many locks per resource and session are checked for one call. The cluster's deadlock detection checks all. */
const SCAN_MAX = 1_000

/** Call this just before a call below a parent is sent. The primary session is the first of `all`. */
export function beforeChildCall(
  all: readonly Member[],
  session: Member,
  open: OpenCall,
  now: Instant,
): void {
  const { lock, asked } = open
  if (lock === undefined || !isPartyCall(open)) return
  if (session !== all[0]) for (const member of [session, all[0]]) member?.join(now) // J1
  if (!session.isJoint || !mayWait(open)) return
  const { atHead: _, demote: __, ...call } = asked.call as Convert
  const wanted = { mode: call.mode, range: call.range ?? lock.rare?.range }
  const key = pathOf(lock)
  for (const other of all) {
    const own = other === session ? undefined : blockerIn(other.ledger, key, wanted) // J2
    if (own === undefined) continue
    open.deadlock = `the session waits for ${call.mode} on ${showKey(key)}, which its own ${own}`
    // The master denies this call instead of queuing it. It may still get an alternate mode.
    open.asked = { ...(asked as AskedOfLock), call: { ...call, noQueue: true } }
  }
}

function isPartyCall({ asked: { call }, lock }: OpenCall): boolean {
  if (!isFirstCall(call)) return lock?.state === 'held' && isOfParty(lock)
  return call.owner === undefined && (call.kind === 'adopt' || call.alone !== true)
}

/** Describes a lock of the party that conflicts with what is wanted. */
function blockerIn({ partyChildren }: Ledger, key: string, wanted: Claim): string | undefined {
  let scanned = 0
  for (const [number, lock] of partyChildren?.get(key) ?? []) {
    const queued = lock.links?.queued
    const mayBeDemoted = queued?.kind === 'convert' && queued.demote === true
    const isSeen = lock.rare?.noDeadlockBlock !== true && !mayBeDemoted
    if (
      isSeen &&
      !isCompatible(modeOf(lock), wanted.mode) &&
      overlaps(lock.rare?.range, wanted.range)
    )
      return `lock ${number} holds in ${modeOf(lock)}`
    scanned += 1
    if (scanned === SCAN_MAX) break
  }
  return undefined
}

/** False for a call that never waits, or whose wait the search ignores. With `tellHolders` it has `noQueue`, or is refused. */
function mayWait({ asked: { call } }: OpenCall): boolean {
  if (call.kind !== 'request' && call.kind !== 'convert') return false
  return !call.noQueue && call.tellHolders !== true && call.noDeadlockWait !== true
}
