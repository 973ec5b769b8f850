/**
 * A *permit request* asks for any `count` of the units 1 to `size` of a resource. It is a range request with
 * `permitLabel`, and what it gets is an ordinary range lock. So failover, takeover and restart need nothing for it.
 *
 * The granted range is one of:
 *
 * - `count` adjacent units.
 * - `permitTurn`: enough units are free, but scattered. The queue pauses while the holder takes them with `anyOrder`.
 *
 * Any other lock on that range pauses the queue, too. A request with `atHead` passes a pause.
 */
import type { LockRange } from './messages.ts'

/** Marks a permit request. */
export const permitLabel = 'semaphore queue'

/** The highest size. A grant may look at each unit. */
export const permitsMax = 1_000

/** The grant that lets its holder collect scattered units. */
export const permitTurn: LockRange = { start: 0n, end: 0n }

/** A caller that only tries asks for CR, this far from the range of those that wait. */
const tryOffset = 10_000

/** The range of a permit request: as many units as it wants, right after the last real one. */
export function permitRange(size: number, count: number, isTry: boolean): LockRange {
  const last = isTry ? tryOffset + size : size
  return { start: BigInt(last + 1), end: BigInt(last + count) }
}

/** The inverse of `permitRange`. `undefined` for any other range. */
export function readPermitRange(
  range: LockRange | undefined,
): { readonly size: number; readonly count: number } | undefined {
  if (range === undefined) return undefined
  const last = Number(range.start) - 1
  const size = last > tryOffset ? last - tryOffset : last
  const count = Number(range.end) - last
  return count <= size && size <= permitsMax ? { size, count } : undefined
}
