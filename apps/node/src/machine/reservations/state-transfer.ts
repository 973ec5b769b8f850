/**
 * Makes a member's copy equal to the primary's, at the start of a view (V4).
 *
 *     member:  the digests of its buckets ──►  primary
 *     member  ◄── the rows of each bucket that differs
 *
 * Invariant: the primary's list does not change before it has sent all rows. So a transfer that a view change has cut off
 * goes on with the buckets that still differ.
 */
import type { AttachmentChange } from '@holdfast/membership/internal'
import type { Instant } from '@holdfast/primitives'
import type { Row, Rows } from './messages.ts'
import { itemOf, type Replica } from './replica.ts'

const MESSAGE_BYTES = 16 * 1_024
/** A row without its text. */
const ROW_BYTES = 80

/** The messages for a member with these digests. There is at least one. */
export function* rowsFor(
  { entries, quota }: Replica,
  theirs: readonly number[],
  now: () => Instant,
): Generator<Rows, void> {
  const own = entries.digests()
  const indices = [...(own.length > theirs.length ? own : theirs).keys()]
  const differing = indices.filter((index) => (own[index] ?? 0) !== (theirs[index] ?? 0))
  const head = { kind: 'reservation-rows', memory: quota.memory } as const
  let [rows, buckets, bytes] = [[] as Row[], [] as number[], 0]
  for (const [done, index] of differing.entries()) {
    for (const entry of entries.in(index)) {
      if (bytes >= MESSAGE_BYTES) {
        yield { ...head, rows, buckets, left: differing.length - done }
        ;[rows, buckets, bytes] = [[], [], 0]
      }
      const [item, { nonce }] = [itemOf(entry, now()), entry]
      rows.push(nonce === undefined ? { item } : { item, nonce })
      bytes += item.text.length + ROW_BYTES
    }
    buckets.push(index)
  }
  yield { ...head, rows, buckets, left: 0 }
}

/** A member's end of one transfer. Each method returns what has changed, for the store. */
export class Intake {
  readonly #replica: Replica
  /** The ids that have come. */
  readonly #seen = new Set<string>()

  constructor(replica: Replica) {
    this.#replica = replica
  }

  add(rows: readonly Row[], now: Instant): readonly AttachmentChange[] {
    for (const { item } of rows) this.#seen.add(item.id)
    const changed = rows.filter((row) => this.#replica.add(row, now))
    return changed.map(({ item }) => this.#replica.stateOf(item.id, now))
  }

  /** These buckets are complete, so an entry that has not come was never committed, or has been dropped. */
  complete(buckets: readonly number[], now: Instant): readonly AttachmentChange[] {
    const entries = buckets.flatMap((index) => [...this.#replica.entries.in(index)])
    const gone = entries.filter(({ id }) => !this.#seen.delete(id))
    for (const entry of gone) this.#replica.drop(entry, now)
    return gone.map(({ id }) => ({ id }))
  }

  /** The same after a whole list. */
  completeAll(now: Instant): readonly AttachmentChange[] {
    const { entries } = this.#replica
    return entries.size === this.#seen.size ? [] : this.complete(entries.indices(), now)
  }
}
