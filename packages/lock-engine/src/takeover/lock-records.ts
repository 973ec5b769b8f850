/**
 * Builds a holder's transfer records after a view change: its locks, directory entries for trees that were
 * taken over, and *final writes*. A final write reports an unacknowledged unlock and its effect on the value
 * block. It replaces the lock's record when the tree has no confirmed master (`moved-locks.ts`).
 */

import type { Instant } from '@holdfast/primitives'
import { defined } from '@holdfast/primitives/internal'
import type { HeldLock, KnownTree, Pending } from '../holder/lock.ts'
import { givesUp, leastMode } from '../model/conversion.ts'
import { flag, has } from '../model/flags.ts'
import { priorityDefault } from '../model/limits.ts'
import { canWriteValue } from '../model/lock-mode.ts'
import type { Route } from '../model/route.ts'
import type { LockRecord } from '../protocol/transfer.ts'
import {
  type ConversionInFlight,
  changesValue,
  entryFor,
  type QueuedRecord,
  type Transfer,
  type UnlockInFlight,
} from '../protocol/transfer.ts'
import { wholeMs } from '../services/lock-times.ts'
import type { ViewChange } from './rule.ts'

/**
 * The entry of a tree that was taken over, for its directory node. The new master cannot send it while
 * the reports of the holders are in flight, because it does not know that it is the master. Without the
 * entry, a share of the directory that moves would open without the name, and appoint a second master.
 */
export function entryOf(tree: KnownTree, change: ViewChange): readonly Transfer[] {
  const { key, mastery } = tree
  if (mastery === undefined || mastery.takenOver === 0) return []
  const to = change.directory(key)
  if (to === mastery.master) return []
  return [entryFor(to, key, mastery, change.view.epoch)]
}

/**
 * The final writes of locks without a confirmed master (see `moveTree`). The holder ends these locks in
 * `resume`.
 */
export function finalWritesOf(tree: KnownTree, change: ViewChange): readonly Transfer[] {
  const transfers: Transfer[] = []
  for (const lock of tree.unsent) {
    const { number, key } = lock
    const unlock = finalWriteOf(lock)
    if (unlock === undefined) continue
    const takenOver = change.view.epoch
    const record = { kind: 'final-write', key, takenOver, lock: number, unlock } as const
    transfers.push({ to: change.newMaster(tree.key), record })
  }
  return transfers
}

/**
 * An empty final write for an unanswered request in PW or EX. The old master may have granted it, and then names
 * it as a writer. But the session never had that grant, so the value block stays valid.
 *
 * It holds for this view alone, because the request may be granted before the next.
 */
export function unusedGrantOf(lock: HeldLock, change: ViewChange): Transfer | undefined {
  const { number, key, granted, pending, tree } = lock
  if (granted !== undefined || pending === undefined || pending.order !== undefined)
    return undefined
  if (!lock.wasSent || !canWriteValue(pending.mode)) return undefined
  // An adoption continues the lock of an earlier writer.
  if (lock.isReclaiming || has(pending.flags, flag.adopt)) return undefined
  if (lock.unlock !== undefined && changesValue(lock.unlock)) return undefined
  const unlock = { invalidate: false }
  const takenOver = change.view.epoch
  const record = { kind: 'final-write', key, takenOver, lock: number, unlock } as const
  return { to: change.newMaster(tree.key), record }
}

/** Repeats the records of superseded takeovers, because their receivers have dropped them. */
export function finalWritesAgain(
  writes: readonly Transfer[],
  { view, newMaster }: ViewChange,
): readonly Transfer[] {
  return writes
    .filter(({ record }) => record.takenOver > view.lastActive)
    .map(({ record }) => ({
      to: newMaster(record.key),
      record: { ...record, takenOver: view.epoch },
    }))
}

/** A lock of this node for the new master, unless no master has confirmed anything. */
export function recordOf(
  lock: HeldLock,
  route: Route | undefined,
  now: Instant,
): readonly Transfer[] {
  const to = lock.tree.mastery?.master
  const isConfirmed = !lock.isReclaiming && (lock.granted ?? lock.pending?.order) !== undefined
  return to === undefined || !isConfirmed ? [] : [{ to, record: lockRecord(lock, route, now) }]
}

/** A lock as its master last confirmed it. Unconfirmed calls are not in the record: the holder sends them again behind it. */
export function lockRecord(lock: HeldLock, route: Route | undefined, now: Instant): LockRecord {
  const { number, key, granted, pending, tree, priority, value } = lock
  const { session, sessionLock, owner, parent, range, token, survival, partner } = lock
  const queued = pending?.order === undefined ? undefined : queuedRecord(pending, now)

  return defined<LockRecord>({
    kind: 'lock',
    key,
    takenOver: tree.mastery?.takenOver ?? 0,
    lock: number,
    ask: lock.attemptCount,
    session,
    sessionLock,
    flags: lock.traits,
    priority: priority === priorityDefault ? undefined : priority,
    label: lock.label,
    owner,
    parent: parent?.sessionLock,
    granted,
    heldMs: granted && wholeMs(now, lock.grantedAt),
    range,
    token,
    queued,
    conversion: conversionInFlight(lock),
    demoted: lock.demoted || undefined,
    unlock: unlockInFlight(lock),
    orphan: survival?.orphan && true,
    adopted: survival?.adopted,
    partner,
    known: value.sequence,
    value: value.block,
    route,
    call: lock.grantedCall || undefined,
  })
}

/** The pending conversion, if the new master must know whether the old one has carried it out. */
export function conversionInFlight(lock: HeldLock): ConversionInFlight | undefined {
  const { granted, range, pending } = lock
  if (granted === undefined || pending?.kind !== 'convert') return undefined
  const demote = has(pending.flags, flag.demote)
  const { range: to, firstAttempt: ask = lock.attemptCount + 1 } = pending
  const mode = leastMode(pending)
  const changes = demote || givesUp({ mode: granted, range }, { mode, range: to })
  if (!changes && !isOneOfSeveralWriters(lock, pending)) return undefined
  return { ask, mode, demote, ...(to && { range: to }) }
}

function isOneOfSeveralWriters({ granted, range, owner }: HeldLock, { flags }: Pending): boolean {
  const isShared = range !== undefined || owner !== undefined
  return isShared && canWriteValue(granted) && has(flags, flag.useValue | flag.invalidate)
}

/** The unlock of a granted lock. The old master may have carried it out. */
function unlockInFlight({ granted, unlock }: HeldLock): UnlockInFlight | undefined {
  if (granted === undefined || unlock === undefined) return undefined
  const { invalidate, value } = unlock

  return { invalidate, ...(value && { value }) }
}

/**
 * The effect of an unacknowledged unlock on the value block. Even a reader's unlock, which writes nothing, is
 * reported: an orphan may name the lock as its adopter, and the new master frees that orphan only on learning
 * that the adopter has ended.
 */
function finalWriteOf(lock: HeldLock): UnlockInFlight | undefined {
  const { granted, unlock, value, pending } = lock
  if (unlock === undefined) return undefined
  const unlockWrites = canWriteValue(granted) && changesValue(unlock)
  if (unlockWrites || !value.isUnconfirmed) return unlockInFlight(lock)
  // The old master may have let others write, and then made this lock a writer again.
  if (canWriteValue(pending?.mode)) return { invalidate: true }
  // The lock wrote when it went down from PW or EX, and that message may be lost. So the unlock repeats that write.
  const { valid, block } = value
  return { invalidate: !valid, ...(valid && block && { value: block.bytes }) }
}

function queuedRecord(pending: Pending, now: Instant): QueuedRecord {
  const { mode, flags, range, priority, deadlockMs, value, order = 0, queuedAt = now } = pending
  const waitedMs = Math.floor(now - queuedAt)
  return defined<QueuedRecord>({
    mode,
    flags,
    range,
    priority,
    deadlockMs,
    value,
    order,
    waitedMs,
    call: pending.kind === 'convert' ? pending.call : undefined,
  })
}
