/**
 * Tells the calls that only give something up from those that take. Neither needs more than what the session has already.
 * To split or merge the ranges of a file lock, an owner asks for bytes that it has, and then gives the others back.
 */
import type { LockMode } from '@holdfast/lock-engine'
import {
  type Claim,
  commonMode,
  endOf,
  isSameRange,
  keyOf,
  type LockPlace,
  startOf,
  valueMove,
} from '@holdfast/lock-engine/internal'
import type { LockCall } from '@holdfast/session'

export type Convert = Extract<LockCall, { readonly kind: 'convert' }>
type Request = Extract<LockCall, { readonly kind: 'request' }>

/** The locks of one owner in the caller's session. */
export type LocksOf = (owner: string) => readonly LockPlace[]

/** The conversion without a read of the value, or `undefined` for one that takes something. */
export function asGivingUp(call: Convert, from: LockPlace, locksOf: LocksOf): Convert | undefined {
  const { mode, range = from.range } = call
  if (hasAlternate(call) || (mode === from.granted && isSameRange(range, from.range)))
    return undefined
  const isMerge = from.owner !== undefined && call.noQueue && call.range !== undefined
  const has = isMerge ? locksOf(from.owner).filter(({ key }) => key === from.key) : [from]
  if (!isWithin({ mode, range }, has)) return undefined
  return valueMove(from.granted, mode) === 'read' ? { ...call, useValue: false } : call
}

/** The request for a part of what its owner has, or `undefined`. It never waits. */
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

/** True when these locks have each byte of the claim, in its mode or a stronger one. */
function isWithin({ mode, range }: Claim, locks: readonly LockPlace[]): boolean {
  const isEnough = (granted: LockMode | undefined): boolean =>
    granted !== undefined && commonMode(granted, mode) === mode
  const parts = locks.filter(({ granted }) => isEnough(granted)).map((lock) => lock.range)
  let next = startOf(range)
  for (const part of parts.sort((a, b) => Number(startOf(a) - startOf(b)))) {
    if (startOf(part) <= next && endOf(part) >= next) next = endOf(part) + 1n
  }
  return next > endOf(range)
}
