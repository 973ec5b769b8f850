/**
 * A *permit request* asks for any `count` of the units 1 to `size` of a resource. It is a range request with
 * `permitLabel`, and what it gets is an ordinary range lock. So failover, takeover and restart need nothing for it.
 *
 * The granted range is one of:
 *
 * - `count` adjacent units.
 * - `permitTurn`: enough units are free, but scattered. The queue pauses while the holder takes them with `anyOrder`.
 * - The requested range, from a master of 0.3.0 or older. It overlaps all other requests and no unit, so it works
 *   as a turnstile, even while units of a newer master are held.
 */
import type { LockRange } from './messages.ts'

/** Marks a permit request. */
export const permitLabel = 'semaphore queue'

/** The highest size. A grant may look at each unit. */
export const permitsMax = 1_000

/** The grant that lets its holder collect scattered units. */
export const permitTurn: LockRange = { start: 0n, end: 0n }

/** The range of a permit request: as many units as it wants, right after the last real one. */
export function permitRange(size: number, count: number): LockRange {
  return { start: BigInt(size + 1), end: BigInt(size + count) }
}

/** The inverse of `permitRange`. `undefined` for any other range. */
export function readPermitRange(
  range: LockRange | undefined,
): { readonly size: number; readonly count: number } | undefined {
  if (range === undefined) return undefined
  const size = Number(range.start) - 1
  const count = Number(range.end) - size
  return count <= size && size <= permitsMax ? { size, count } : undefined
}
