/**
 * The table of a member's reservations, in buckets by the hash of their ids. Each bucket has a digest, so two members
 * find their differences without reading an entry (V4). It also has its next expiry, so nobody sorts the entries.
 */
import { type AttachedItem, hashOf } from '@holdfast/membership/internal'
import type { Instant } from '@holdfast/primitives'

const BUCKET_BITS = 10
export const BUCKETS: number = 2 ** BUCKET_BITS

export interface Entry extends AttachedItem {
  readonly endsAt: Instant
  /** Set when the reservation begins to end. It blocks others until it is dropped. */
  readonly nonce: string | undefined
}

interface Bucket {
  readonly entries: Map<string, Entry>
  /** The sum of `digestOf` over its entries. So a bucket never has the digest of a part of itself. */
  digest: number
  /** No entry without a nonce expires before this. */
  dueAt: Instant
}

export class Buckets {
  size = 0
  /** The earliest `dueAt` of a bucket. */
  dueAt: Instant = Infinity
  readonly #byIndex = new Map<number, Bucket>()

  get(id: string): Entry | undefined {
    return this.#byIndex.get(indexOf(id))?.entries.get(id)
  }

  /** Adds or replaces the entry. */
  set(entry: Entry): void {
    const bucket = this.#byIndex.getOrInsertComputed(indexOf(entry.id), newBucket)
    const known = bucket.entries.get(entry.id)
    if (known === undefined) this.size += 1
    bucket.entries.set(entry.id, entry)
    bucket.digest += digestOf(entry) - (known ? digestOf(known) : 0)
    bucket.dueAt = Math.min(bucket.dueAt, entry.endsAt)
    this.dueAt = Math.min(this.dueAt, entry.endsAt)
  }

  delete(entry: Entry): void {
    const index = indexOf(entry.id)
    const bucket = this.#byIndex.get(index)
    if (bucket?.entries.delete(entry.id) !== true) return
    this.size -= 1
    bucket.digest -= digestOf(entry)
    if (bucket.entries.size === 0) this.#byIndex.delete(index)
    if (this.size === 0) this.dueAt = Infinity
  }

  /** The indices of the buckets that have entries. */
  indices(): readonly number[] {
    return [...this.#byIndex.keys()]
  }

  in(index: number): Iterable<Entry> {
    return this.#byIndex.get(index)?.entries.values() ?? []
  }

  /** The caller may change the table between two steps. An entry that stays is read exactly once. */
  *all(): Generator<Entry, void> {
    for (const index of this.indices()) yield* this.in(index)
  }

  /** By index. Missing ones at the end are 0. */
  digests(): readonly number[] {
    const length = Math.max(-1, ...this.#byIndex.keys()) + 1
    return Array.from({ length }, (_, index) => this.#byIndex.get(index)?.digest ?? 0)
  }

  /** At most `count` expired entries without a nonce. The caller must give each a nonce. */
  takeDue(count: number, now: Instant): readonly Entry[] {
    const due: Entry[] = []
    if (now < this.dueAt) return due
    this.dueAt = Infinity
    for (const bucket of this.#byIndex.values()) {
      if (bucket.dueAt <= now && due.length < count) takeDueOf(bucket, due, count, now)
      this.dueAt = Math.min(this.dueAt, bucket.dueAt)
    }
    return due
  }
}

function takeDueOf(bucket: Bucket, due: Entry[], count: number, now: Instant): void {
  bucket.dueAt = Infinity
  for (const entry of bucket.entries.values()) {
    if (entry.nonce !== undefined) continue
    if (entry.endsAt <= now && due.length < count) due.push(entry)
    else bucket.dueAt = Math.min(bucket.dueAt, entry.endsAt)
  }
}

function newBucket(): Bucket {
  return { entries: new Map(), digest: 0, dueAt: Infinity }
}

function indexOf(id: string): number {
  return hashOf(id) >>> (32 - BUCKET_BITS)
}

/** An id is never used again, so it stands for the text. The prefix makes this hash independent of the bucket. */
function digestOf({ id, nonce }: Entry): number {
  return 1 + hashOf(`${nonce}:${id}`)
}
