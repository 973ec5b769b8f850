/** Builds and sends a holder's messages to directory nodes and masters. */

import type { Epoch } from '@holdfast/primitives'
import type { Draft } from '@holdfast/primitives/internal'
import { flag } from '../model/flags.ts'
import type { LockParams } from '../model/lock-params.ts'
import type { HolderMessage, RequestFields } from '../protocol/lock-messages.ts'
import type { ClusterView, Services } from '../services/services.ts'
import { forgetSending, type HeldLock, type KnownTree, type Pending } from './lock.ts'

/** Leaves out defaults. Sets the fields one by one, because this runs for each call. */
function addParams(fields: Draft<LockParams>, pending: Pending): void {
  const { range, priority, deadlockMs, value } = pending
  if (range !== undefined) fields.range = range
  if (priority !== undefined) fields.priority = priority
  if (deadlockMs !== undefined) fields.deadlockMs = deadlockMs
  if (value !== undefined) fields.value = value
}

function requestFrom<Kind extends 'request' | 'lookup'>(
  engine: Services,
  kind: Kind,
  lock: HeldLock,
  pending: Pending,
): { readonly kind: Kind } & RequestFields {
  const { number, session, sessionLock, key, owner, label, parent, tree } = lock
  const { attempt, mode } = pending
  const flags = pending.flags | (engine.hasRoute(session, lock.sentTo) ? flag.routed : 0)
  const takenOver = tree.mastery?.takenOver ?? 0
  const fields: Draft<{ readonly kind: Kind } & RequestFields> = {
    kind,
    lock: number,
    takenOver,
    ask: attempt,
    session,
    sessionLock,
    key,
    mode,
    flags,
  }
  if (owner !== undefined) fields.owner = owner
  if (label !== undefined) fields.label = label
  if (parent !== undefined) fields.parent = parent.sessionLock
  if (pending.redeem !== undefined) fields.redeem = pending.redeem
  addParams(fields, pending)
  return fields
}

function conversionFrom(
  engine: Services,
  lock: HeldLock,
  pending: Pending,
  takenOver: Epoch,
): HolderMessage {
  const { attempt, mode, flags } = pending
  const fields: Draft<Extract<HolderMessage, { readonly kind: 'convert' }>> = {
    kind: 'convert',
    lock: lock.number,
    takenOver,
    ask: attempt,
    mode,
    flags,
  }
  if (pending.call !== undefined && engine.hasRoute(lock.session)) fields.call = pending.call
  addParams(fields, pending)
  return fields
}

function oldestUnsent({ locks, unsent }: KnownTree): HeldLock | undefined {
  for (const lock of locks) if (unsent.has(lock)) return lock
  return undefined
}

/** Asks the directory node for the master, with the request of the first waiting lock. */
export function lookUp(engine: Services & ClusterView, tree: KnownTree): void {
  const lead = oldestUnsent(tree)
  if (lead?.pending === undefined) return
  tree.unsent.delete(lead)
  tree.lookup = lead
  tree.lookups += 1
  const directory = engine.directoryOf(tree.key)
  lead.sentTo = directory
  countAttempt(lead)
  lead.wasSent = true
  engine.send(directory, requestFrom(engine, 'lookup', lead, lead.pending))
}

/** Sends the pending call of a lock to the master, and the messages that follow it. */
export function sendPending(engine: Services, lock: HeldLock): void {
  const { pending, tree } = lock
  if (tree.mastery === undefined || lock.isReclaiming) return
  const { master, takenOver } = tree.mastery
  tree.unsent.delete(lock)
  tree.lastSent = lock.number
  lock.sentTo = master
  countAttempt(lock)
  lock.sentFor = takenOver
  lock.wasSent = true
  if (pending?.kind === 'request')
    engine.send(master, requestFrom(engine, 'request', lock, pending))
  else if (pending !== undefined)
    engine.send(master, conversionFrom(engine, lock, pending, takenOver))
  sendFollowUps(engine, lock)
}

function countAttempt(lock: HeldLock): void {
  if (lock.pending === undefined) return
  // Each attempt of a request may make a new copy, so the cancel or the unlock has to follow it again (H4).
  if (lock.pending.kind === 'request') forgetSending(lock)
  lock.attemptCount += 1
  lock.pending.attempt = lock.attemptCount
  lock.pending.firstAttempt ??= lock.attemptCount
}

/**
 * Sends the messages that follow the pending call of a lock: `cancel`, `orphan` and `unlock`, each once. They go to the
 * node that got the call, and name the takeover of that call. This node may believe in another master by now.
 */
export function sendFollowUps(engine: Services, lock: HeldLock): void {
  const { sentTo, sentFor: takenOver, attemptCount: attempt } = lock
  const { cancel, survival, unlock, number, tree } = lock
  if (sentTo === undefined || tree.lookup === lock) return
  const send = (message: HolderMessage): void => engine.send(sentTo, message)
  if (cancel !== undefined && !cancel.sent) {
    cancel.sent = true
    cancel.attempt = attempt
    send({ kind: 'cancel', lock: number, takenOver, ask: attempt })
  }
  if (survival?.orphan === 'unsent') {
    survival.orphan = 'sent'
    send({ kind: 'orphan', lock: number, takenOver, ask: attempt })
  }
  if (unlock !== undefined && !unlock.sent) {
    unlock.sent = true
    unlock.attempt = attempt
    const { invalidate, value, ended } = unlock
    const message: Draft<HolderMessage> = {
      kind: 'unlock',
      lock: number,
      takenOver,
      ask: attempt,
      invalidate,
    }
    if (value !== undefined) message.value = value
    if (ended) message.ended = true
    send(message)
  }
}
