/** Ranges of bytes as `fcntl` writes them, and as the engine does. */
import { inspect } from 'node:util'
import type { LockMode, LockRange } from '@holdfast/session/internal'

/** Many owners may read a byte, or one may write it. */
export type FileLockMode = 'read' | 'write'

/** A part of a file. It may lie beyond the current end of the file, and ends at 2^63 at the latest. */
export interface ByteRange {
  /** The first byte. Default 0. */
  readonly start?: number | bigint | undefined
  /** How many bytes. Absent or 0, as in `fcntl`: all from `start` on, however the file grows. */
  readonly length?: number | bigint | undefined
}

/** A part of a file that an owner has in one mode. Offsets are numbers, and bigints from 2^53 on. */
export interface LockedRange {
  readonly mode: FileLockMode
  readonly start: number | bigint
  /** Absent: to the end. */
  readonly length?: number | bigint
}

/** A range with both ends included, and its mode. */
export interface Span extends LockRange {
  readonly mode: FileLockMode
}

export const engineModes: Readonly<Record<FileLockMode, LockMode>> = { read: 'PR', write: 'EX' }

/** The size of the largest file. */
const SIZE_MAX = 2n ** 63n
/** The last unit of a resource. A range that includes the last possible byte ends here. */
const END = 2n ** 64n - 1n
const NUMBER_MAX = BigInt(Number.MAX_SAFE_INTEGER)

/** Throws `RangeError` for a wrong offset. */
export function readRange({ start = 0, length = 0 }: ByteRange): LockRange {
  const first = readOffset('start', start)
  const behind = first + readOffset('length', length)
  if (first === SIZE_MAX || behind > SIZE_MAX) {
    throw new RangeError(`start ${start} with length ${length} reaches beyond 2^63 bytes`)
  }
  return { start: first, end: behind === first || behind === SIZE_MAX ? END : behind - 1n }
}

function readOffset(name: string, given: number | bigint): bigint {
  const isWhole = typeof given === 'bigint' || Number.isSafeInteger(given)
  if (isWhole && given >= 0 && given <= SIZE_MAX) return BigInt(given)
  throw new RangeError(
    `${name} ${inspect(given)} must be a whole number from 0 to 2^63, and a bigint from 2^53 on`,
  )
}

/** `range` is absent for all of the file. */
export function lockedRangeOf(mode: FileLockMode, range: LockRange | undefined): LockedRange {
  const { start = 0n, end = END } = range ?? {}
  if (end === END) return { mode, start: offsetOf(start) }
  return { mode, start: offsetOf(start), length: offsetOf(end - start + 1n) }
}

function offsetOf(position: bigint): number | bigint {
  return position <= NUMBER_MAX ? Number(position) : position
}
