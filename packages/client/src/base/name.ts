import { isUint8Array } from '@holdfast/primitives/internal'
import { nameOfBytes, nameOfText } from '@holdfast/session'
import type { LockRange, ResourceName } from '@holdfast/session/internal'

/** The name of a resource or a lockspace, 1 to 255 bytes. A string is encoded as UTF-8. */
export type Name = string | Uint8Array

/** A resource by the names that applications use. */
export interface ResourceAddress {
  readonly space: Name
  readonly name: Name
  /** The names of the resources above it. The root comes first. */
  readonly path?: readonly Name[]
}

/**
 * A part of a resource from `start` to `end`, both included: 0 to 2^64 - 1. Numbers must be whole and below
 * 2^53.
 */
export interface RangeLike {
  readonly start: bigint | number
  readonly end: bigint | number
}

/** The name as the session needs it. Throws `TypeError` for a wrong name. */
export function nameOf(given: Name): string {
  if (typeof given === 'string') return nameOfText(given)
  if (isUint8Array(given)) return nameOfBytes(given)
  throw new TypeError('a name is a string or a Uint8Array')
}

export function resourceOf({ space, name, path }: ResourceAddress): ResourceName {
  const resource = { space: nameOf(space), name: nameOf(name) }
  return path === undefined ? resource : { ...resource, path: path.map(nameOf) }
}

/**
 * The range as the session needs it. Throws `RangeError` for a wrong range: a number beyond 64 bits could not
 * be sent.
 */
export function rangeOf({ start, end }: RangeLike): LockRange {
  const range = { start: offsetOf(start), end: offsetOf(end) }
  if (range.start > range.end) throw new RangeError(`a range ends at its start or behind it`)
  return range
}

function offsetOf(given: bigint | number): bigint {
  const isWhole = typeof given === 'bigint' || Number.isSafeInteger(given)
  if (isWhole && given >= 0 && given < 1n << 64n) return BigInt(given)
  throw new RangeError(`${given} is no place in a resource: 0 to 2^64 - 1, numbers below 2^53`)
}
