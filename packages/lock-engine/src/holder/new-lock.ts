/** Builds the holder's record of a new lock, or of a pending conversion, from a session's call. */
import type { Draft } from '@holdfast/primitives/internal'
import { flag, flagsOf, has, traits } from '../model/flags.ts'
import { deadlockMsDefault, priorityDefault } from '../model/limits.ts'
import type { EngineCall, LockRange, SpaceAttributes } from '../model/messages.ts'
import { copyRange, partOrWhole } from '../model/range.ts'
import type { ResourceKey } from '../model/resource-key.ts'
import { copyBytes } from '../model/value-block.ts'
import { type HeldLock, type KnownTree, noValue, type Pending } from './lock.ts'

export type NewLockCall = Extract<EngineCall, { readonly kind: 'request' | 'adopt' }>
type Convert = Extract<EngineCall, { readonly kind: 'convert' }>

export interface NewLock {
  readonly call: NewLockCall
  readonly session: number
  readonly number: number
  readonly key: ResourceKey
  readonly tree: KnownTree
  readonly parent: HeldLock | undefined
  readonly attributes: SpaceAttributes
}

/** A lock that no other node knows yet. */
export function newLock(fields: NewLock): HeldLock {
  const { call, session, number, key, tree, parent, attributes } = fields
  const flags = flagsOfNew(call, attributes)
  const { priority = priorityDefault, label } = call.kind === 'request' ? call : {}
  const range = call.kind === 'request' ? rangeOf(call) : undefined
  return {
    number,
    session,
    sessionLock: call.lock,
    key,
    tree,
    parent,
    below: undefined,
    owner: call.owner,
    label,
    priority,
    traits: flags & traits,
    granted: undefined,
    grantedAt: 0,
    range: undefined,
    token: undefined,
    sentTo: undefined,
    sentFor: 0,
    wasSent: false,
    pending: pendingOf(call, { attempt: 0, flags, range, priority }, attributes),
    demoted: false,
    attemptCount: 0,
    isReclaiming: false,
    grantedCall: 0,
    cancel: undefined,
    unlock: undefined,
    survival: undefined,
    tally: undefined,
    partner: undefined,
    value: noValue,
  }
}

/** A conversion with all parameters filled in. Those that the call omits are inherited from the lock. */
export function newConversion(lock: HeldLock, call: Convert, attributes: SpaceAttributes): Pending {
  const unchanged = lock.traits & (flag.notify | flag.alone | flag.keep | inheritedFlags(call))
  const flags = flagsOf(call as unknown as Readonly<Record<string, unknown>>) | unchanged
  const { priority = lock.priority } = call
  const range = call.range === undefined ? lock.range : rangeOf(call)
  return pendingOf(call, { attempt: lock.attemptCount, flags, range, priority }, attributes)
}

function rangeOf({ range }: Pick<Convert, 'range'>): LockRange | undefined {
  const part = partOrWhole(range)
  return part === undefined ? undefined : copyRange(part)
}

/** The flags that the conversion could set or clear, but leaves unspecified. */
function inheritedFlags({ persistent, noDeadlockBlock }: Convert): number {
  const stays = persistent === undefined ? flag.persistent : 0
  return stays | (noDeadlockBlock === undefined ? flag.noDeadlockBlock : 0)
}

function flagsOfNew(call: NewLockCall, { mastering }: SpaceAttributes): number {
  const named = flagsOf(call as unknown as Readonly<Record<string, unknown>>)
  const hashed = mastering === 'hash' && !has(named, flag.masterHere) ? flag.hashed : 0
  return named | hashed | (call.kind === 'adopt' ? flag.adopt : 0)
}

interface CallParams extends Pick<Pending, 'attempt' | 'flags'> {
  readonly range: LockRange | undefined
  readonly priority: number
}

/** Leaves out defaults, so that they cost nothing in messages. */
function pendingOf(
  call: NewLockCall | Convert,
  params: CallParams,
  { deadlockMs }: SpaceAttributes,
): Pending {
  const { attempt, flags, range, priority } = params
  const kind = call.kind === 'convert' ? 'convert' : 'request'
  const pending: Draft<Pending> = { kind, call: call.call, attempt, mode: call.mode, flags }
  if (range !== undefined) pending.range = range
  if (priority !== priorityDefault) pending.priority = priority
  if (deadlockMs !== deadlockMsDefault) pending.deadlockMs = deadlockMs
  if (call.kind === 'convert' && call.value !== undefined) pending.value = copyBytes(call.value)
  if (call.kind === 'adopt' && call.redeem !== undefined) pending.redeem = call.redeem
  if (call.kind !== 'adopt' && call.timeoutMs !== undefined) {
    pending.clock = { leftMs: call.timeoutMs, endsAt: undefined }
  }
  return pending
}
