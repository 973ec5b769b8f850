/** The swarm's own arithmetic for ranges. It shares no code with the engine. */
import type { LockRange } from '@holdfast/session/internal'

type OptionalRange = LockRange | undefined

const LAST = 2n ** 64n - 1n

export function overlap(a: OptionalRange, b: OptionalRange): boolean {
  if (a === undefined || b === undefined) return true
  return max(a.start, b.start) <= min(a.end, b.end)
}

/** Returns the intersection of the ranges, or `nothing`. */
export function intersection(a: OptionalRange, b: OptionalRange): OptionalRange | 'nothing' {
  if (a === undefined || b === undefined) return a ?? b
  if (!overlap(a, b)) return 'nothing'
  return { start: max(a.start, b.start), end: min(a.end, b.end) }
}

/** Whether `inner` lies completely within `outer`. */
export function contains(outer: OptionalRange, inner: OptionalRange): boolean {
  const [start, end] = [outer?.start ?? 0n, outer?.end ?? LAST]
  return start <= (inner?.start ?? 0n) && (inner?.end ?? LAST) <= end
}

export function sameRange(a: OptionalRange, b: OptionalRange): boolean {
  return contains(a, b) && contains(b, a)
}

function max(a: bigint, b: bigint): bigint {
  return a > b ? a : b
}

function min(a: bigint, b: bigint): bigint {
  return a < b ? a : b
}
