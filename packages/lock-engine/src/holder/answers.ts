/** Applies replies from masters to the locks that this node holds. */

import type { NodeId } from '@holdfast/primitives'
import { flag, has, traits } from '../model/flags.ts'
import { priorityDefault } from '../model/limits.ts'
import { canWrite, isCompatible } from '../model/lock-mode.ts'
import { copyRange, overlaps } from '../model/range.ts'
import { valueMove } from '../model/value-block.ts'
import { unknownCycle } from '../protocol/deadlock-messages.ts'
import type { Held, MasterMessage } from '../protocol/lock-messages.ts'
import type { Reclaimed } from '../protocol/route-messages.ts'
import type { Services } from '../services/services.ts'
import { type Details, endCancel, endCancelAsNoOp, endPending, endUnlock } from './completions.ts'
import { type HeldLock, noteAdopted, noValue, type Pending, seenValue, setGranted } from './lock.ts'

/** All messages of a master but `adopted`, which answers no attempt. */
export type Answer = Exclude<MasterMessage, { readonly kind: 'adopted' }>
type Granted = Extract<MasterMessage, { readonly kind: 'granted' }>
type Denied = Extract<MasterMessage, { readonly kind: 'denied' }>
type Queued = Extract<MasterMessage, { readonly kind: 'queued' }>
type CancelDone = Extract<MasterMessage, { readonly kind: 'cancel-done' }>
type Blocking = Extract<MasterMessage, { readonly kind: 'blocking' }>

const masterIsFull: Details = {
  code: 'quota',
  reason:
    'the node that masters this name is short of memory: unlock some locks, or give that node more',
}

/** True for the answers that a lookup may get from a directory node that is the master itself. */
export function isAnswerToLookup({ kind }: MasterMessage): boolean {
  return kind === 'granted' || kind === 'queued' || kind === 'denied' || kind === 'not-master'
}

/** True if the reply is for the latest attempt, not for an abandoned one. */
export function isAnswerToLast(lock: HeldLock, answer: Answer): boolean {
  switch (answer.kind) {
    case 'granted':
    case 'queued':
    case 'denied':
    case 'not-master':
      return lock.pending?.attempt === answer.ask
    case 'unlocked':
      return lock.unlock?.sent === true && lock.unlock.attempt === answer.ask
    case 'cancel-done':
      return lock.cancel?.sent === true && lock.cancel.attempt === answer.ask
    case 'blocking':
      return true
  }
}

export function onGranted(engine: Services, lock: HeldLock, granted: Granted): void {
  const { pending } = lock
  if (pending === undefined) return
  if (granted.demoted === true) demoteToNull(lock)
  const before = lock.granted
  setGranted(lock, granted.mode)
  if (pending.kind === 'convert') lock.grantedCall = pending.call ?? lock.grantedCall
  lock.grantedAt = Math.floor(engine.now)
  lock.range = granted.range
  lock.token = canWrite(granted.mode) ? granted.token : undefined
  applyParams(lock, pending)
  if (granted.adopted !== undefined) {
    noteAdopted(lock, granted.adopted.from)
    if (granted.inherits !== undefined) lock.inherits = granted.inherits
    lock.priority = granted.adopted.priority ?? priorityDefault
  }
  const useValue = has(pending.flags, flag.useValue)
  noteValue(lock, granted, useValue ? newBytes(pending, before, granted) : undefined)
  const details = granted.alternate === true ? { alternate: true } : undefined
  endPending(engine, lock, 'granted', useValue ? { ...details, value: seenValue(lock) } : details)
  endCancelAsNoOp(engine, lock)
}

/** Notes the answer's state of the value block, and the bytes if there are new ones. */
function noteValue(
  lock: HeldLock,
  { valid, sequence }: Pick<Granted, 'valid' | 'sequence'>,
  bytes?: Uint8Array,
): void {
  const block = bytes === undefined ? lock.value.block : { bytes, sequence, valid }
  const isNone = block === undefined && sequence === 0 && valid
  lock.value = isNone ? noValue : { block, sequence, valid, isUnconfirmed: false }
}

/** Records what a previous master granted in a reply that was lost. */
function takeHeld(lock: HeldLock, held: Held | undefined): void {
  if (held === undefined) return
  setGranted(lock, held.mode)
  lock.range = held.range
  lock.token = held.token
  noteValue(lock, held)
}

/**
 * Records the master's state of a reclaimed lock. A reply without a queue position means that the master has
 * granted the request, and will repeat the grant when the request is resent. Until then the request keeps the
 * position that the client reported, as with any grant in flight.
 */
export function takeReclaimed(lock: HeldLock, master: NodeId, answer: Reclaimed): void {
  const { pending } = lock
  const { takenOver, order, held, adopted } = answer
  lock.isReclaiming = false
  lock.sentTo = master
  lock.sentFor = takenOver
  lock.wasSent = true
  if (pending !== undefined && order === undefined) pending.isAhead = held?.mode !== lock.granted
  takeHeld(lock, held)
  noteAdopted(lock, adopted)
  if (pending?.kind === 'convert') delete pending.order
}

/** The pending conversion has demoted the lock to NL. */
function demoteToNull(lock: HeldLock): void {
  lock.demoted = true
  setGranted(lock, 'NL')
  lock.token = undefined
}

function applyParams(lock: HeldLock, { flags, priority = priorityDefault }: Pending): void {
  lock.traits = flags & traits
  lock.priority = priority
}

/** The bytes of the value block that come with a grant, or that the conversion itself has written. */
function newBytes(
  pending: Pending,
  before: HeldLock['granted'],
  { mode, value }: Granted,
): Uint8Array | undefined {
  // After a takeover the master sends the value even where `valueMove` says "write".
  return value ?? (valueMove(before, mode) === 'write' ? pending.value : undefined)
}

export function onQueued(engine: Services, lock: HeldLock, { order, demoted, held }: Queued): void {
  if (lock.pending === undefined) return
  takeHeld(lock, held)
  lock.pending.order = order
  lock.pending.queuedAt ??= engine.now
  applyParams(lock, lock.pending)
  if (demoted === true) demoteToNull(lock)
}

export function onDenied(
  engine: Services,
  lock: HeldLock,
  { why, words, demoted, held, isFull, cycle = unknownCycle }: Denied,
): void {
  takeHeld(lock, held)
  if (demoted === true) demoteToNull(lock)
  const details: Details = words === undefined ? {} : { reason: words }
  switch (why) {
    case 'busy':
      if (isFull === true) endPending(engine, lock, 'refused', masterIsFull)
      else endPending(engine, lock, 'denied', details)
      break
    case 'deadlock':
      endPending(engine, lock, 'deadlock', cycle.length === 0 ? details : { ...details, cycle })
      break
    case 'no-orphan':
      endPending(engine, lock, 'not-found', {
        reason: words ?? 'there is no orphan of that name and owner',
      })
      break
    case 'other-orphan': {
      const reason = 'the orphans of that name and owner have other modes'
      endPending(engine, lock, 'denied', { reason })
      break
    }
    case 'tokens-used-up': {
      const reason = 'the fencing tokens of this epoch are used up: restart one node'
      endPending(engine, lock, 'refused', { ...details, reason })
      break
    }
  }
  endCancelAsNoOp(engine, lock)
}

/** The last answer about a lock. Its pending call ends too. */
export function onUnlocked(engine: Services, lock: HeldLock): void {
  endPending(engine, lock, 'unlocked')
  endCancelAsNoOp(engine, lock)
  endUnlock(engine, lock)
}

export function onCancelDone(engine: Services, lock: HeldLock, answer: CancelDone): void {
  const { cancelled, demoted, held } = answer
  takeHeld(lock, held)
  if (demoted === true) demoteToNull(lock)
  const outcome = lock.cancel?.outcome ?? 'cancelled'
  if (cancelled) endPending(engine, lock, outcome)
  endCancel(engine, lock, cancelled ? 'cancelled' : 'nothing-to-cancel')
}

/**
 * Delivers a blocking callback, unless the lock no longer conflicts. A converting lock that wants that same
 * mode is in a conversion deadlock, so its session is notified too.
 */
export function onBlocking(engine: Services, lock: HeldLock, { mode, range }: Blocking): void {
  if (lock.granted === undefined || lock.unlock !== undefined || lock.pending?.isAhead === true)
    return
  // An orphan's session may still be open, but no longer holds the lock.
  if (lock.survival?.orphan !== undefined) return
  if (isCompatible(lock.granted, mode) && lock.pending?.mode !== mode) return
  if (!overlaps(lock.range, range)) return
  const event = { kind: 'blocking', lock: lock.sessionLock, mode } as const
  engine.event(lock.session, range === undefined ? event : { ...event, range: copyRange(range) })
}
