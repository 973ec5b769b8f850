/** The tickets and markers in the record of a single node. */
import { savedLocksMax } from '@holdfast/lock-engine'
import { type AttachedItem, sizeOfItem } from '@holdfast/membership/internal'

/** The record's file takes 20 MiB. A longer record would not be written at all. */
const SAVED_BYTES_MAX = 19.5 * 2 ** 20

/** The oldest reservations that fit beside the rest of the saved state. */
export function thoseThatFit(all: readonly AttachedItem[], rest: object): readonly AttachedItem[] {
  if (all.length === 0) return all
  let room = SAVED_BYTES_MAX - encodedBytes(rest)
  return all.slice(0, savedLocksMax).filter((item) => {
    room -= sizeOfItem(item)
    return room >= 0
  })
}

/** An upper bound for MessagePack. */
function encodedBytes(value: unknown): number {
  if (typeof value === 'string') return 3 + value.length * (/[^ -~]/.test(value) ? 3 : 1)
  if (value instanceof Uint8Array) return 3 + value.length
  if (typeof value !== 'object' || value === null) return 11
  const parts: unknown[] = Array.isArray(value) ? value : Object.entries(value).flat()
  return parts.reduce<number>((sum, part) => sum + encodedBytes(part), 5)
}

/** Removes the value block from the claim (K5). */
export function withoutValue(item: AttachedItem): AttachedItem {
  return { ...item, text: item.text.replace(/,"value":"(?:[^"\\]|\\.)*"/, '') }
}
