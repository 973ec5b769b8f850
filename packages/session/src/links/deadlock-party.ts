/**
 * Makes deadlock detection treat a session's home and its links as one party. To the engine each is a session of its
 * own. A lock without `owner` or `alone` belongs to its session's party, and a child lock uses the link of its parent.
 *
 * Invariants:
 *
 * - J1: A link with such a lock has notified its node, and so has the home. Deadlock detection then merges them.
 * - J2: A call that would wait for such a lock on another link fails with `deadlock` at once. A master sees that only
 *   within one link, and a lockspace with `deadlockMs: 0` has no search that would end the wait.
 */
import { type Claim, isCompatible, overlaps, showKey } from '@holdfast/lock-engine/internal'
import type { Instant } from '@holdfast/primitives'
import type { AskedOfLock } from '../contract/session-types.ts'
import type { Ledger, OpenCall } from '../ledger/ledger.ts'
import {
  type Convert,
  isFirstCall,
  isOfParty,
  modeOf,
  pathOf,
  type SessionLock,
} from '../ledger/session-lock.ts'
import type { Link, LinkOwner } from './link.ts'

/** How many locks of a resource are checked for one call. The cluster's deadlock detection checks all. */
const SCAN_MAX = 1_000

/** Call this just before a call below a parent is sent. */
export function beforeChildCall(
  session: LinkOwner,
  links: readonly Link[],
  open: OpenCall,
  now: Instant,
): void {
  const { lock, asked } = open
  if (lock === undefined || !isPartyCall(open)) return
  const { ledger, sender: home } = session
  const own = lock.sender?.current ?? home
  const link = links.find(({ sender }) => sender === own)
  if (link?.conn.isJoint === false) join(session, link, now) // J1
  if (ledger.partyChildren === undefined || !mayWait(open)) return
  const { atHead: _, demote: __, ...call } = asked.call as Convert
  const wanted = { mode: call.mode, range: call.range ?? lock.rare?.range }
  const key = pathOf(lock)
  const blocker = blockerIn(ledger, key, wanted, (one) => (one.sender?.current ?? home) !== own) // J2
  if (blocker === undefined) return
  open.deadlock = `the session waits for ${call.mode} on ${showKey(key)}, which its own ${blocker}`
  // The master denies this call instead of queuing it. It may still get an alternate mode.
  open.asked = { ...(asked as AskedOfLock), call: { ...call, noQueue: true } }
}

function join(session: LinkOwner, { conn }: Link, now: Instant): void {
  conn.isJoint = true
  conn.ping(now)
  if (session.ledger.partyChildren === undefined) session.ledger.indexParty()
  if (session.conn.isJoint) return
  session.conn.isJoint = true
  session.pingHome(now)
}

function isPartyCall({ asked: { call }, lock }: OpenCall): boolean {
  if (!isFirstCall(call)) return lock?.state === 'held' && isOfParty(lock)
  return call.owner === undefined && (call.kind === 'adopt' || call.alone !== true)
}

/** Describes a lock of the party that conflicts with what is wanted. */
function blockerIn(
  { partyChildren }: Ledger,
  key: string,
  wanted: Claim,
  isElsewhere: (lock: SessionLock) => boolean,
): string | undefined {
  let scanned = 0
  for (const [number, lock] of partyChildren?.get(key) ?? []) {
    const queued = lock.links?.queued
    const mayBeDemoted = queued?.kind === 'convert' && queued.demote === true
    const isSeen = lock.rare?.noDeadlockBlock !== true && !mayBeDemoted
    if (
      isSeen &&
      isElsewhere(lock) &&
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
