/** Keeps writes within the size of a record, and within the store's write limit (I6). */
import type { Instant } from '@holdfast/primitives'
import {
  type AttachedItem,
  type AttachmentSource,
  RECORD_ITEM_BYTES_MAX,
  sizeOfItem,
} from '../../model/attachment.ts'
import type { StoreState } from '../store-state.ts'

/** The first items that fit into one record. */
export function fitting(
  { attachment, now }: StoreState,
  source: AttachmentSource,
): readonly AttachedItem[] {
  const items: AttachedItem[] = []
  let bytes = 0
  for (const item of source.items(() => now)) {
    bytes += sizeOfItem(item)
    if (bytes > RECORD_ITEM_BYTES_MAX) {
      attachment.truncated = { era: source.era, serial: source.serial }
      break
    }
    items.push(item)
  }
  return items
}

/** What a store adds to each value for its key and its own fields. */
const OVERHEAD_BYTES = 256
/** An upper bound on the record and the journal. */
const RECORD_BYTES = { fixed: 4_096, perMember: 512 }

/** Counts a write of these texts. A store without rows may keep all names in one value, and write that again. */
export function chargeWrite(
  { attachment, memory, now }: StoreState,
  texts: readonly string[],
): void {
  const { writeLimit, hasRows } = attachment.support ?? {}
  if (writeLimit === undefined) return
  const recordBytes =
    RECORD_BYTES.fixed + RECORD_BYTES.perMember * (memory.view?.members.length ?? 0)
  const bytes = texts.reduce(
    (sum, text) => sum + text.length + OVERHEAD_BYTES,
    hasRows ? OVERHEAD_BYTES : recordBytes,
  )
  attachment.refilledAt =
    Math.max(now, attachment.refilledAt) + (1_000 * bytes) / writeLimit.bytesPerSecond
}

export function writeAllowedAt({ attachment: { support, refilledAt }, now }: StoreState): Instant {
  const { burstBytes = 0, bytesPerSecond = 1 } = support?.writeLimit ?? {}
  return Math.max(now, refilledAt - (1_000 * burstBytes) / bytesPerSecond)
}
