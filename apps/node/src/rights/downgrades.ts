/**
 * Recognizes calls that acquire nothing beyond what the session already holds: down-conversions, and range
 * splits and merges. To split or merge the ranges of a file lock, an owner requests bytes that it holds, then
 * releases the others.
 */
import {
  type Claim,
  commonMode,
  endOf,
  isSameRange,
  keyOf,
  type LockMode,
  type LockSummary,
  startOf,
  valueMove,
} from '@holdfast/lock-engine/internal'
import type { LockCall } from '@holdfast/session/internal'

export type Convert = Extract<LockCall, { readonly kind: 'convert' }>
type Request = Extract<LockCall, { readonly kind: 'request' }>

/** The locks of one owner in the caller's session. */
export type LocksOf = (owner: string) => readonly LockSummary[]

/** Returns the conversion without any value block read, or `undefined` if it is not a downgrade or merge. */
export function asDowngrade(
  call: Convert,
  from: LockSummary,
  locksOf: LocksOf,
): Convert | undefined {
  const { mode, range = from.range } = call
  if (hasAlternate(call) || (mode === from.granted && isSameRange(range, from.range)))
    return undefined
  const isMerge = from.owner !== undefined && call.noQueue && call.range !== undefined
  const has = isMerge ? locksOf(from.owner).filter(({ key }) => key === from.key) : [from]
  if (!isWithin({ mode, range }, has)) return undefined
  return valueMove(from.granted, mode) === 'read' ? { ...call, useValue: false } : call
}

/** Returns the request as non-blocking if its owner already holds the range, or else `undefined`. */
export function asSplit(call: Request, locksOf: LocksOf): Request | undefined {
  const { owner, range, anyOrder, parent, useValue, persistent, keep } = call
  if (owner === undefined || range === undefined || anyOrder !== true) return undefined
  if (parent !== undefined || useValue || persistent === true || keep === true) return undefined
  if (hasAlternate(call)) return undefined
  const wanted = keyOf(call.resource)
  const has = locksOf(owner).filter(({ key }) => key === wanted)
  return isWithin(call, has) ? { ...call, noQueue: true } : undefined
}

function hasAlternate({ alternatePR, alternateCW }: Convert | Request): boolean {
  return alternatePR === true || alternateCW === true
}

/** True if these locks cover every byte of the claim, in its mode or a stronger one. */
function isWithin({ mode, range }: Claim, locks: readonly LockSummary[]): boolean {
  const isEnough = (granted: LockMode | undefined): boolean =>
    granted !== undefined && commonMode(granted, mode) === mode
  const parts = locks.filter(({ granted }) => isEnough(granted)).map((lock) => lock.range)
  let next = startOf(range)
  for (const part of parts.sort((a, b) => Number(startOf(a) - startOf(b)))) {
    if (startOf(part) <= next && endOf(part) >= next) next = endOf(part) + 1n
  }
  return next > endOf(range)
}
