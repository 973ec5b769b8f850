/** The range in the compact encodings of the request and the grant of a file lock. */
import { type ByteReader, type ByteWriter, ifOnly } from '@holdfast/transport/internal'
import type { LockRange } from '../model/messages.ts'

const LAST_UNIT = 2n ** 64n - 1n
const FIELDS = ['start', 'end'] as const

export function isPlainRange(range: LockRange): boolean {
  return ifOnly(range, FIELDS) !== 0
}

export function writeRange(to: ByteWriter, { start, end }: LockRange): void {
  to.uint63(start)
  to.flags(end !== LAST_UNIT)
  if (end !== LAST_UNIT) to.uint63(end)
}

export function readRange(from: ByteReader): LockRange {
  return { start: from.uint63(), end: from.flags(1) === 1 ? from.uint63() : LAST_UNIT }
}
