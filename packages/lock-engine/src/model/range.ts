/** Operations on lock ranges. `undefined` stands for the whole resource: 0 to 2^64 - 1. */
import { type Check, isShape } from '@holdfast/primitives/internal'
import type { LockRange } from './messages.ts'

type Part = LockRange | undefined

const lastUnit = 0xffff_ffff_ffff_ffffn

/** The first offset of the range, or of the whole resource. */
export function startOf(range: Part): bigint {
  return range === undefined ? 0n : range.start
}

/** The last offset of the range, or of the whole resource. */
export function endOf(range: Part): bigint {
  return range === undefined ? lastUnit : range.end
}

/** True when both have at least one unit in common. Ranges that only touch have none. */
export function overlaps(a: Part, b: Part): boolean {
  if (a === undefined || b === undefined) return true
  return a.start <= b.end && b.start <= a.end
}

/** True when all of `inner` lies in `outer`; a range covers itself. */
export function covers(outer: Part, inner: Part): boolean {
  if (outer === undefined) return true
  return outer.start <= startOf(inner) && endOf(inner) <= outer.end
}

/** True for equal parts, also when one of them spells out the whole resource. */
export function isSame(a: Part, b: Part): boolean {
  return a === b || (startOf(a) === startOf(b) && endOf(a) === endOf(b))
}

/** The common part: 'nothing', a range, or `undefined` for the whole resource. */
export function intersection(a: Part, b: Part): Part | 'nothing' {
  if (!overlaps(a, b)) return 'nothing'
  if (covers(a, b)) return partOrWhole(b)
  if (covers(b, a)) return partOrWhole(a)
  const [first, second] = startOf(a) < startOf(b) ? [a, b] : [b, a]
  return { start: startOf(second), end: endOf(first) }
}

/** Validates a caller's range. Returns an error message or `undefined`. */
export function rangeError(range: Part): string | undefined {
  if (range === undefined) return undefined
  const { start, end } = range ?? {}
  if (typeof start !== 'bigint' || typeof end !== 'bigint') {
    return 'start and end of a range are bigint'
  }
  if (start < 0n || end > lastUnit) {
    return `a range lies in 0 to ${lastUnit}, this one is ${start} to ${end}`
  }
  if (start > end) return `the range starts at ${start}, behind its end ${end}`
  return undefined
}

const isUnit: Check<bigint> = (value) =>
  typeof value === 'bigint' && value >= 0n && value <= lastUnit
const hasUnits = isShape<LockRange>({ start: isUnit, end: isUnit }, {})

export const isRange: Check<LockRange> = (value) =>
  hasUnits(value) && (value as LockRange).start <= (value as LockRange).end

/** A defensive copy of a range passed to or from a session, which may mutate its own. */
export function copyRange(range: LockRange): LockRange {
  return { start: range.start, end: range.end }
}

/** Replaces a range that spells out the whole resource by `undefined`. */
export function partOrWhole(range: Part): Part {
  return isSame(range, undefined) ? undefined : range
}
