/** The rules of conversions: which ones go down, which ones never wait, and which ones need no answer. */

import { flag, has } from './flags.ts'
import { canWriteValue, isDownConversion, type LockMode, rankOf } from './lock-mode.ts'
import type { LockParams } from './lock-params.ts'
import type { LockRange } from './messages.ts'
import { covers, isSame } from './range.ts'

/** The mode and the part of a resource that a lock has or wants. */
export interface Claim {
  readonly mode: LockMode
  readonly range?: LockRange | undefined
}

/** True for a down-conversion: a lower mode, and a range within the old one. */
export function isDown(from: Claim, to: Claim): boolean {
  return isDownConversion(from.mode, to.mode) && covers(from.range, to.range)
}

/** A conversion that can never be refused, so it never waits. */
export function neverWaits(from: Claim, to: Claim): boolean {
  return isDown(from, to) || (from.mode === to.mode && covers(from.range, to.range))
}

/**
 * True for a down-conversion that the holder does at once, with one message and without an answer. The range must not
 * grow. (The early Linux dlm compared modes alone, and reported a wider range as granted.)
 *
 * False when the conversion writes a value block that other locks can write, too. Only the master can number such a
 * write.
 */
export function isSilent(
  from: Claim & { readonly owner: string | undefined },
  to: LockParams,
): boolean {
  if (!isDown(from, to)) return false
  const isOnlyWriter = from.range === undefined && from.owner === undefined
  return (
    isOnlyWriter || !has(to.flags, flag.useValue | flag.invalidate) || !canWriteValue(from.mode)
  )
}

/** True when a conversion gives up a part of what the lock has, even if it takes something else. */
export function givesUp(from: Claim, to: Claim): boolean {
  return commonMode(from.mode, to.mode) !== from.mode || !covers(to.range, from.range)
}

/**
 * True when a conversion changes the mode or the range of a lock. Then master and client both forget which
 * blocked modes the holder was notified of, and the master notifies it again.
 */
export function forgetsWhatItBlocks(
  from: { readonly mode: LockMode | undefined; readonly range?: LockRange | undefined },
  to: Claim,
): boolean {
  return from.mode !== to.mode || !isSame(from.range, to.range)
}

/**
 * The mode that a call takes when its own mode cannot be granted. With both flags that is PR, unless the call
 * asked for PR (Linux fs/dlm, `can_be_granted`).
 */
export function alternateOf({ mode, flags }: LockParams): LockMode | undefined {
  if (mode !== 'PR' && has(flags, flag.alternatePR)) return 'PR'
  return mode !== 'CW' && has(flags, flag.alternateCW) ? 'CW' : undefined
}

/** The mode that the lock is guaranteed once its call is granted, with or without the alternate. */
export function leastMode(params: LockParams): LockMode {
  return commonMode(params.mode, alternateOf(params) ?? params.mode)
}

/** The strongest mode that both allow: for PR and CW that is CR. */
export function commonMode(a: LockMode, b: LockMode): LockMode {
  if ((a === 'PR' && b === 'CW') || (a === 'CW' && b === 'PR')) return 'CR'
  return rankOf(a) < rankOf(b) ? a : b
}

/** The wait options, which do not apply to a down-conversion because it never waits. */
export const waitingTerms = [
  'tellHolders',
  'atHead',
  'anyOrder',
  'alternatePR',
  'alternateCW',
  'demote',
  'noDeadlockWait',
  'timeoutMs',
] as const
