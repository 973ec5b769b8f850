/** Cuts the primary's snapshot into messages. */
import type { ReservationMessage, Row } from './messages.ts'

const BATCH_BYTES = 16 * 1_024
/** A row without its text. */
const ROW_BYTES = 80

export function* snapshotMessages(all: readonly Row[]): Iterable<ReservationMessage> {
  let [start, bytes] = [0, 0]
  for (const [index, { item }] of all.entries()) {
    bytes += item.text.length + ROW_BYTES
    if (bytes < BATCH_BYTES && index < all.length - 1) continue
    yield { kind: 'reservation-rows', rows: all.slice(start, index + 1) }
    start = index + 1
    bytes = 0
  }
}
