/** Executes holders' operations on an open resource: request, convert, unlock, cancel, orphan and adopt. */
import type { NodeId } from '@holdfast/primitives'
import { isSilent } from '../model/conversion.ts'
import type { CycleStep } from '../model/events.ts'
import { flag, has } from '../model/flags.ts'
import { canWrite, canWriteValue, type LockMode, lockModes } from '../model/lock-mode.ts'
import type { LockParams } from '../model/lock-params.ts'
import { orphanNotReady } from '../model/orphan-not-ready.ts'
import { invalidated, valueMove, written } from '../model/value-block.ts'
import type { HolderMessage, RequestFields } from '../protocol/lock-messages.ts'
import { notifyBlockers, notifyKeptLocks } from './blocking.ts'
import { beginCall } from './copy-fields.ts'
import {
  describeConversionDeadlock,
  grantableMode,
  isBlocking,
  isConversionDeadlock,
} from './grant-rules.ts'
import {
  applyParams,
  type Denial,
  deny,
  forgetNotified,
  grant,
  grantConversions,
  grantedMessage,
  keepGranted,
  lacksToken,
  nextToken,
  noteHeld,
  pass,
  placeGranted,
  watchHolder,
  write,
} from './granting.ts'
import type { MasterServices } from './master-services.ts'
import { newCopy } from './new-copy.ts'
import { wantedBy } from './orphans.ts'
import { correctionsOf, forgetPending, noteDemoted, noteOrder, orderOf } from './pending-call.ts'
import type { Freed, MasterCopy, Resource, WantingCopy } from './resource.ts'
import { ownBlockingLock } from './self-wait.ts'
import { isPlaceholder, isRetained, noteAdopted, noteSurvival } from './survival.ts'

type Convert = Extract<HolderMessage, { readonly kind: 'convert' }>
type Unlock = Extract<HolderMessage, { readonly kind: 'unlock' }>

/** A new lock. Returns its copy, if the lock is granted or queued. */
export function request(
  master: MasterServices,
  resource: Resource,
  holder: NodeId,
  fields: RequestFields,
): MasterCopy | undefined {
  const copy = copyOfRequest(master, resource, holder, fields)
  const mode = grantableMode(resource, copy, 'new')
  if (mode !== undefined) {
    grant(master, copy, mode)
    if (copy.granted === undefined) return undefined
    pass(master, resource, ['nothing'])
    return copy
  }
  if (isRefused(master, copy)) return undefined
  enqueue(master, copy, 'waiting')
  return copy
}

/** A copy for a request that has just come. */
export function copyOfRequest(
  master: MasterServices,
  resource: Resource,
  holder: NodeId,
  fields: RequestFields,
): WantingCopy {
  const copy = newCopy(resource, holder, fields, master.now)
  beginCall(copy, fields)
  return copy
}

/** Denies a call that cannot be granted now, if it must not be queued or would wait for ever. */
function isRefused(master: MasterServices, copy: WantingCopy): boolean {
  const denial = whyRefused(master, copy)
  if (denial === undefined) return false
  const { flags } = copy.wanted
  if (denial.why === 'busy') {
    if (has(flags, flag.tellHolders)) notifyBlockers(master, copy)
    else notifyKeptLocks(master, copy)
  }
  deny(master, copy, denial)
  return true
}

function whyRefused(master: MasterServices, copy: WantingCopy): Denial | undefined {
  const { flags } = copy.wanted
  if (has(flags, flag.noQueue)) return { why: 'busy' }
  if (has(flags, flag.noDeadlockWait)) return undefined
  // Examines only some holders. The deadlock search examines all of them once the call has waited long
  // enough.
  const own = ownBlockingLock(copy, master.limits.selfWaitLookMax)
  return own === undefined ? undefined : { why: 'deadlock', words: own, cycle: [] }
}

/** Replies again to a resent request, whose first reply was lost in a view change. */
export function repeatAnswer(
  master: MasterServices,
  copy: MasterCopy,
  fields: RequestFields,
): void {
  if (fields.ask <= copy.attempt) return
  copy.attempt = fields.ask
  if (copy.granted === undefined) sendQueued(master, copy)
  else repeatGrant(master, copy, fields)
}

function repeatGrant(master: MasterServices, copy: MasterCopy, { mode, flags }: LockParams): void {
  master.send(copy.holder, grantedMessage(copy, has(flags, flag.useValue), copy.granted !== mode))
  // A notice that followed the lost answer is lost too.
  forgetNotified(copy)
  copy.resource.notices.noteGranted(copy)
  pass(master, copy.resource, [copy.range])
}

export function convert(master: MasterServices, copy: MasterCopy, message: Convert): void {
  const { resource, granted, range } = copy
  if (granted === undefined || copy.queue !== 'granted') return
  const wanted: LockParams = message
  copy.attempt = message.ask
  if (message.call !== undefined && message.call <= copy.grantedCall) {
    // The master does not remember whether the conversion demoted the lock to NL.
    if (has(wanted.flags, flag.demote)) noteDemoted(copy)
    repeatGrant(master, copy, wanted)
    forgetPending(copy)
    return
  }
  if (isSilent({ mode: granted, range, owner: copy.owner }, wanted)) {
    convertDown(master, copy, wanted)
    return
  }
  resource.remove(copy)
  beginCall(copy, wanted)
  const mode = grantableMode(resource, copy, 'new')
  if (mode !== undefined) {
    grant(master, copy, mode)
    pass(master, resource, [range])
  } else if (has(wanted.flags, flag.noQueue) || !isConversionDeadlock(resource, copy)) {
    queueConversion(master, copy)
  } else if (has(wanted.flags, flag.demote)) demote(master, copy)
  else if (has(wanted.flags, flag.noDeadlockWait)) {
    queueConversion(master, copy)
    askToGiveWay(master, copy)
  } else {
    loseConversion(master, copy)
    pass(master, resource, ['nothing'])
  }
}

/** Denies a conversion that closed a conversion deadlock. The lock keeps its granted mode. */
function loseConversion(master: MasterServices, copy: MasterCopy): void {
  const { resource } = copy
  const words = describeConversionDeadlock(resource, copy)
  resource.remove(copy)
  deny(master, copy, { why: 'deadlock', words, cycle: [] })
  master.observe({ kind: 'deadlock', key: resource.key, words })
}

function queueConversion(master: MasterServices, copy: WantingCopy): void {
  if (isRefused(master, copy)) pass(master, copy.resource, ['nothing'])
  else enqueue(master, copy, 'converting')
}

/**
 * Sends a blocking callback, because other conversions wait for this lock. Does nothing if it got its
 * alternate mode.
 */
function askToGiveWay(
  master: MasterServices,
  { queue, wanted, traits, holder, lock }: MasterCopy,
): void {
  if (queue !== 'converting' || wanted === undefined || !has(traits, flag.notify)) return
  master.send(holder, { kind: 'blocking', lock, mode: wanted.mode })
}

/** Demotes the lock to NL, grants other conversions, and retries this one. */
function demote(master: MasterServices, copy: WantingCopy): void {
  const { resource, wanted, range } = copy
  noteDemoted(copy)
  copy.token = undefined
  placeGranted(master, copy, 'NL', range)
  const freed: Freed[] = [range]
  grantConversions(master, resource, freed)
  resource.remove(copy)
  beginCall(copy, wanted)
  const mode = grantableMode(resource, copy, 'new')
  if (mode !== undefined) grant(master, copy, mode)
  else if (!isRefused(master, copy)) enqueue(master, copy, 'converting')
  pass(master, resource, freed)
}

/** The holder has done this conversion already, so the master neither refuses nor answers it. */
export function convertDown(master: MasterServices, copy: MasterCopy, wanted: LockParams): void {
  const { resource, range } = copy
  if (valueMove(copy.granted, wanted.mode) === 'write') write(resource, wanted)
  noteHeld(master, copy)
  resource.remove(copy)
  if (!canWrite(wanted.mode)) copy.token = undefined
  copy.grantedCall = wanted.call ?? copy.grantedCall
  // The conversion may drop `noDeadlockBlock`. Then the deadlock search must look at the lock.
  if (has(copy.traits, flag.noDeadlockBlock)) watchHolder(master, copy)
  applyParams(copy, wanted)
  placeGranted(master, copy, wanted.mode, wanted.range)
  pass(master, resource, [range])
}

function enqueue(master: MasterServices, copy: WantingCopy, queue: 'converting' | 'waiting'): void {
  const { resource, wanted } = copy
  const position = has(wanted.flags, flag.atHead) ? 'head' : 'tail'
  applyParams(copy, wanted)
  copy.queue = queue
  copy.since = master.now
  noteOrder(copy, resource.takePosition(position))
  resource.insert(copy, position)
  sendQueued(master, copy)
  master.watch(copy)
  const isNewHead = queue === 'converting' && position === 'head'
  // With `anyOrder` a call may be queued although nothing conflicts with it.
  const own: Freed = has(wanted.flags, flag.anyOrder) ? wanted.range : 'nothing'
  pass(master, resource, isNewHead ? [own, ...endDeadlocksBehind(master, copy)] : [own])
}

/**
 * Resolves the conversion deadlocks caused by inserting a conversion at the head of the queue: others now
 * wait behind it, and it may wait for what they hold. Each is treated as newly arrived, before the next pass.
 * Those that wait for what the new head holds are skipped, because it was already tested against them.
 * Returns the released ranges.
 */
function endDeadlocksBehind(master: MasterServices, head: MasterCopy): readonly Freed[] {
  const freed: Freed[] = []
  master.countVisits(head.resource.converting.size)
  for (const copy of [...head.resource.converting]) {
    const isStuck = isBlocking(copy, head) && !isBlocking(head, copy)
    const { flags } = copy.wanted
    if (!isStuck || has(flags, flag.anyOrder) || isRetained(copy)) continue
    if (has(flags, flag.demote)) freed.push(demoteQueued(master, copy))
    else if (has(flags, flag.noDeadlockWait)) askToGiveWay(master, copy)
    else loseConversion(master, copy)
  }
  return freed
}

/** Demotes a queued conversion to NL, keeping its queue position. Returns the released range. */
function demoteQueued(master: MasterServices, copy: MasterCopy): Freed {
  copy.resource.demote(copy)
  noteDemoted(copy)
  copy.token = undefined
  forgetNotified(copy)
  sendQueued(master, copy)
  return copy.range
}

function sendQueued(master: MasterServices, copy: MasterCopy): void {
  const { holder, lock, attempt, resource } = copy
  const { takenOver } = resource.tree
  const order = orderOf(copy)
  master.send(holder, {
    kind: 'queued',
    lock,
    ask: attempt,
    order,
    takenOver,
    ...correctionsOf(copy),
  })
}

/** Frees a lock, in whatever queue it is. */
export function unlock(master: MasterServices, copy: MasterCopy, message: Unlock): void {
  const { resource, holder, lock } = copy
  const isWriter = canWriteValue(copy.granted)
  if (message.invalidate && (isWriter || mayHaveBeenWriter(copy, message))) {
    resource.value = invalidated(resource.value)
  } else if (isWriter && message.value !== undefined) {
    resource.value = written(resource.value, message.value)
  }
  noteHeld(master, copy)
  resource.end(copy)
  master.send(holder, { kind: 'unlocked', lock, ask: message.ask })
  pass(master, resource, [copy.granted === undefined ? 'nothing' : copy.range])
}

/**
 * True when the session ended during a conversion from PW or EX, and may have been about to write a newer
 * value. False when another lock can write now, because its holder has read the value since.
 */
function mayHaveBeenWriter({ resource }: MasterCopy, { ended }: Unlock): boolean {
  if (ended !== true) return false
  return resource.held.count('PW') + resource.held.count('EX') === 0
}

/** Cancels the queued call. Returns true when that ends the lock, because the call was a request. */
export function cancel(master: MasterServices, copy: MasterCopy, attempt: number): boolean {
  const { holder, lock } = copy
  const cancelled = copy.wanted !== undefined
  const corrections = cancelled ? correctionsOf(copy) : {}
  master.send(holder, { kind: 'cancel-done', lock, ask: attempt, cancelled, ...corrections })
  if (cancelled) forgetPending(copy)
  return cancelled && withdraw(master, copy)
}

/** Ends the queued call without an answer. Returns true when that ends the lock. */
export function withdraw(master: MasterServices, copy: MasterCopy): boolean {
  const { resource } = copy
  resource.remove(copy)
  keepGranted(master, copy)
  pass(master, resource, ['nothing'])
  return copy.granted === undefined
}

/** The session has ended and the lock stays. Its queued call ends, and nobody is notified of what it blocks. */
export function orphan(master: MasterServices, copy: MasterCopy): void {
  noteSurvival(copy, { orphan: true })
  copy.traits &= ~flag.notify
  if (copy.wanted === undefined) copy.resource.noteOrphan(copy)
  else withdraw(master, copy)
  if (master.placeholders.settle(copy.resource)) pass(master, copy.resource, [undefined])
}

/**
 * Adopts the oldest orphan with the requested mode, and with the same owner if the call or its parent names
 * one. Both copies stay until the former holder releases its lock: see `adoptions.ts`.
 */
export function adopt(
  master: MasterServices,
  copy: MasterCopy,
  mode: LockMode,
): MasterCopy | undefined {
  const { resource } = copy
  const selector = wantedBy(copy)
  const orphan = resource.orphans?.oldest(mode, selector)

  if (orphan === undefined) {
    const others =
      lockModes.some((other) => resource.orphans?.oldest(other, selector)) ||
      master.placeholders.orphansFor(copy).length > 0
    if (resource.orphans?.hasUnready())
      deny(master, copy, { why: 'no-orphan', words: orphanNotReady })
    else deny(master, copy, { why: others ? 'other-orphan' : 'no-orphan' })
    return undefined
  }
  if (lacksToken(master, mode, resource)) {
    deny(master, copy, { why: 'tokens-used-up' })
    return undefined
  }
  copy.token = canWrite(mode) ? nextToken(master, resource, copy.traits) : undefined
  return grantInPlaceOf(master, copy, orphan, mode)
}

export function grantInPlaceOf(
  master: MasterServices,
  requested: MasterCopy,
  former: MasterCopy,
  mode: LockMode,
): MasterCopy {
  const { resource, owner, priority, range } = former
  const copy: MasterCopy = { ...requested, owner, priority }
  noteAdopted(copy, isPlaceholder(former) ? undefined : former)
  master.placeholders.passOn(former, copy)
  placeGranted(master, copy, mode, range)
  watchHolder(master, copy)
  const useValue = has(requested.wanted?.flags ?? 0, flag.useValue)
  master.send(copy.holder, grantedMessage(copy, useValue, false))
  pass(master, resource, ['nothing'])
  return copy
}

/** Fails a queued call as a deadlock victim. Returns true if that ends the lock. */
export function denyDeadlock(
  master: MasterServices,
  copy: MasterCopy,
  words: string,
  cycle: readonly CycleStep[],
): boolean {
  const { resource } = copy
  resource.remove(copy)
  deny(master, copy, { why: 'deadlock', words, cycle })
  master.observe({ kind: 'deadlock', key: resource.key, words })
  pass(master, resource, ['nothing'])
  return copy.granted === undefined
}

/** Answers for a lock that the master does not have: it is unlocked, and has nothing to cancel. */
export function answerUnknown(
  master: MasterServices,
  from: NodeId,
  { kind, lock, ask }: HolderMessage,
): void {
  if (kind === 'unlock') master.send(from, { kind: 'unlocked', lock, ask })
  if (kind === 'cancel') master.send(from, { kind: 'cancel-done', lock, ask, cancelled: false })
}
