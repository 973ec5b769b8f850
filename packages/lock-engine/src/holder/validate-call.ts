/**
 * Validates lock calls. Each function returns an actionable error message, or `undefined` for a valid call.
 */
import { isUint8Array } from '@holdfast/primitives/internal'
import { type Claim, isDown, leastMode, neverWaits, waitingTerms } from '../model/conversion.ts'
import { flag, has } from '../model/flags.ts'
import { labelLengthMax, ownerLengthMax, priorityMax } from '../model/limits.ts'
import { canWriteValue, type LockMode, lockModes } from '../model/lock-mode.ts'
import type { EngineCall, GrantTerms, SpaceAttributes } from '../model/messages.ts'
import { partOrWhole, rangeError } from '../model/range.ts'
import { isHandOverId } from '../model/reservation.ts'
import { childNameError, nameError, spaceOf } from '../model/resource-key.ts'
import { defaultAttributes } from '../model/space-attributes.ts'
import { valueMove } from '../model/value-block.ts'
import type { HeldLock } from './lock.ts'
import type { NewLockCall } from './new-lock.ts'

type Request = Extract<EngineCall, { readonly kind: 'request' }>
type Convert = Extract<EngineCall, { readonly kind: 'convert' }>
type UnlockCall = Extract<EngineCall, { readonly kind: 'unlock' }>

/** The most permissive lockspace attributes. */
export const widestAttributes: SpaceAttributes = { ...defaultAttributes, mastering: 'hash' }

interface NewLockInput {
  readonly call: NewLockCall
  readonly parent: HeldLock | undefined
  readonly attributes: SpaceAttributes
}

export function newLockError(given: NewLockInput, isInternal: boolean): string | undefined {
  const { call } = given
  return (
    modeError(call.mode) ??
    (isInternal ? undefined : resourcePathError(given)) ??
    ownerError(call) ??
    (call.kind === 'request' ? requestError(call, given.attributes) : redeemError(call))
  )
}

function resourcePathError({ call, parent }: NewLockInput): string | undefined {
  const { resource, parent: number, owner } = call
  if (number === undefined) return nameError(resource)
  if (parent === undefined) return `parent: there is no lock ${number} in this session`
  if (parent.unlock !== undefined) return `parent: lock ${number} is being unlocked`
  if (parent.granted === undefined) return `parent: lock ${number} is not granted`
  if (parent.owner !== owner) return `parent: lock ${number} has another owner`
  if (spaceOf(parent.key) !== resource.space)
    return `parent: lock ${number} is in another lockspace`
  return childNameError(parent.key, resource.name)
}

function redeemError({ redeem, parent, owner }: Exclude<NewLockCall, Request>): string | undefined {
  if (redeem === undefined) return undefined
  if (!isHandOverId(redeem)) return 'redeem: an id of at most 64 characters'
  return (parent ?? owner) === undefined ? undefined : 'redeem: not with parent or owner'
}

function ownerError({ owner }: NewLockCall): string | undefined {
  if (owner === undefined) return undefined
  if (isShortText(owner, ownerLengthMax)) return undefined
  return `owner: a name of 1 to ${ownerLengthMax} characters`
}

function isShortText(text: string, lengthMax: number): boolean {
  return typeof text === 'string' && text.length > 0 && text.length <= lengthMax
}

function requestError(request: Request, { mastering }: SpaceAttributes): string | undefined {
  const { mode, expedite, noQueue, owner, alone, masterHere, parent } = request
  if (masterHere === true && mastering !== 'hash') {
    return 'masterHere: the first user masters a name already, in a lockspace not mastered by hash'
  }
  if (masterHere === true && parent !== undefined) return 'masterHere: a tree has one master'
  if (expedite === true && mode !== 'NL') return `expedite: for NL only, not for ${mode}`
  if (expedite === true && noQueue) return 'expedite never waits: leave out noQueue'
  if (owner !== undefined && alone === true) return 'owner or alone: a lock has one party'
  return labelError(request) ?? paramsError(request)
}

function labelError({ label }: Request): string | undefined {
  if (label === undefined || isShortText(label, labelLengthMax)) return undefined
  return `label: a text of 1 to ${labelLengthMax} characters`
}

type ParamsWithMode = GrantTerms & { readonly mode: LockMode }

/** Validates the parameters that requests and conversions share. */
function paramsError(params: ParamsWithMode): string | undefined {
  const { noQueue, tellHolders, atHead, timeoutMs, range } = params
  if (tellHolders === true && !noQueue) {
    return 'tellHolders: with noQueue only; who is queued tells anyway'
  }
  if (atHead === true && noQueue) return 'atHead: nothing is queued with noQueue'
  if (timeoutMs !== undefined && !isPositive(timeoutMs))
    return 'timeoutMs: a number of ms above 0; to give up at once, use tryAcquire or noQueue'
  const error = rangeError(range)
  return choiceError(params) ?? (error === undefined ? undefined : `range: ${error}`)
}

function choiceError({
  mode,
  alternatePR,
  alternateCW,
  priority,
}: ParamsWithMode): string | undefined {
  if (alternatePR === true && mode === 'PR') return 'alternatePR: PR is asked for already'
  if (alternateCW === true && mode === 'CW') return 'alternateCW: CW is asked for already'
  if (priority !== undefined && !isPriority(priority)) return `priority: 0 to ${priorityMax}`
  return undefined
}

function isPositive(value: number): boolean {
  return typeof value === 'number' && Number.isFinite(value) && value > 0
}

function isPriority(value: number): boolean {
  return Number.isInteger(value) && value >= 0 && value <= priorityMax
}

export function convertError(
  lock: HeldLock,
  convert: Convert,
  attributes: SpaceAttributes,
): string | undefined {
  const { mode } = convert
  const { granted } = lock
  if (modeError(mode) !== undefined) return modeError(mode)
  if (lock.unlock !== undefined) return 'the lock is being unlocked'
  if (lock.pending !== undefined) return 'the lock waits for something else: cancel that first'
  if (granted === undefined) return 'the lock is not granted'
  if (convert.demote === true && convert.noQueue) return 'demote: not with noQueue'
  return (
    paramsError(convert) ??
    waitOptionError(lock, granted, convert) ??
    valueMoveError(granted, convert, attributes)
  )
}

/** Rejects wait options on a conversion that never waits. */
function waitOptionError(lock: HeldLock, granted: LockMode, convert: Convert): string | undefined {
  const from = { mode: granted, range: lock.range }
  const range = convert.range === undefined ? lock.range : partOrWhole(convert.range)
  const to = { mode: convert.mode, range }
  if (convert.queueFair && neverWaits(from, to)) return neverWaitsError(from, to, 'queueFair')
  if (!isDown(from, to)) return undefined
  // Only flags are rejected: such a conversion meets any timeout.
  const given = waitingTerms.find((name) => convert[name] === true)
  return given === undefined ? undefined : neverWaitsError(from, to, given)
}

function neverWaitsError(from: Claim, to: Claim, given: string): string {
  return `from ${from.mode} to ${to.mode} never waits: leave out ${given}`
}

function valueMoveError(
  granted: LockMode,
  convert: Convert,
  { valueBytes }: SpaceAttributes,
): string | undefined {
  const { mode, useValue, value, invalidate = false, alternatePR, alternateCW } = convert
  if (!useValue && value === undefined && !invalidate) return undefined
  const error = valueError(value, valueBytes)
  if (error !== undefined) return error
  if (!useValue && value !== undefined) return 'a value is given without useValue'
  if (invalidate && useValue)
    return 'invalidate or useValue: a value is written or spoilt, not both'
  const hasAlternate = alternatePR === true || alternateCW === true
  // With an alternate mode the conversion may write the value block.
  const writes = valueMove(granted, mode) === 'write' || (hasAlternate && canWriteValue(granted))
  const transition = `from ${granted} to ${mode}`
  if (invalidate) return writes ? undefined : `invalidate: ${transition} writes no value`
  if (writes === (value !== undefined)) return undefined
  return writes
    ? `useValue: ${transition} writes the value block: give the value`
    : `value: ${transition} writes none: leave it out`
}

export function unlockError(
  lock: HeldLock,
  unlock: UnlockCall,
  { valueBytes }: SpaceAttributes,
): string | undefined {
  const { value, invalidate = false, subtree, force } = unlock
  const isUnlocking = lock.unlock !== undefined
  if (isUnlocking && force !== true) return 'the lock is being unlocked already'
  if (unlock.orphan === true) return orphanError(lock, unlock)
  if (value === undefined && !invalidate) return undefined
  const error = valueError(value, valueBytes)
  if (error !== undefined) return error
  if (value !== undefined && invalidate) return 'give a value or invalidate, not both'
  if (subtree !== undefined) return `${invalidate ? 'invalidate' : 'value'}: not with subtree`
  if (isUnlocking) return 'value, invalidate: not with an unlock that only joins another one'
  return writerError(lock)
}

function orphanError(
  { granted, pending, isReclaiming }: HeldLock,
  { value, invalidate, subtree, force }: UnlockCall,
): string | undefined {
  if (isReclaiming) return 'orphan: not during a move of the session: wait for its end'
  const hasOtherOptions = [value, invalidate, subtree, force].some(Boolean)
  if (hasOtherOptions)
    return 'orphan: not with value, invalidate, subtree or force: leave them out, and write a value by a conversion first'
  const isAdopting = pending !== undefined && has(pending.flags, flag.adopt)
  return granted === undefined && !isAdopting
    ? 'orphan: the lock is not granted: wait for the grant, or unlock without the flag'
    : undefined
}

/** Checks that the lock can write the value block. A waiting lock may have been granted PW or EX already. */
export function writerError(lock: HeldLock): string | undefined {
  const { granted, pending } = lock
  const isWaiting = granted === undefined && pending !== undefined
  if (!canWriteValue(granted) && !isWaiting) {
    return `a lock in ${granted ?? 'no mode'} cannot write the value block or invalidate it: PW and EX can`
  }
  if (!mayHaveLeftWriting(lock)) return undefined
  return `a lock converting to ${pending?.mode} may not have PW or EX any more, and cannot write the value block or invalidate it: wait for the conversion, or cancel it`
}

/** True when the pending conversion may already have left PW and EX. */
function mayHaveLeftWriting({ granted, pending }: HeldLock): boolean {
  if (granted === undefined || pending === undefined) return false
  return has(pending.flags, flag.demote) || !canWriteValue(leastMode(pending))
}

function valueError(value: Uint8Array | undefined, valueBytes: number): string | undefined {
  if (value === undefined) return undefined
  if (!isUint8Array(value)) return 'a value is an Uint8Array'
  if (value.length <= valueBytes) return undefined
  return `a value block has at most ${valueBytes} bytes here, this one ${value.length}`
}

function modeError(mode: string): string | undefined {
  if (lockModes.some((known) => known === mode)) return undefined
  return `${mode} is not a lock mode: there are ${lockModes.join(', ')}`
}
