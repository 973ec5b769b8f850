/** One member's copy of the reservations. It feeds the lock engine, and is what the member writes to a store. */
import type { LockEngine } from '@holdfast/lock-engine'
import { utf8Of } from '@holdfast/lock-engine/internal'
import type { AttachedItem, AttachmentSource } from '@holdfast/membership'
import type { Instant } from '@holdfast/primitives'
import { ABANDONED, type Change, type Row } from './messages.ts'

/** How many dropped reservations keep their nonce, for a client whose answer was lost. */
const TOMBSTONES_MAX = 16_384

export interface Entry {
  readonly item: AttachedItem
  readonly endsAt: Instant
  /** Set when the reservation begins to end. It blocks others until it is dropped. */
  nonce: string | undefined
}

export class Replica implements AttachmentSource {
  era = 0
  serial = 0
  /** The sum of `sizeOf` over all entries. */
  bytes = 0
  readonly entries: Map<string, Entry> = new Map()
  readonly #tombstones = new Map<string, string>()
  readonly #engine: LockEngine['reserved']

  constructor(engine: LockEngine['reserved']) {
    this.#engine = engine
  }

  get isEmpty(): boolean {
    return this.entries.size === 0
  }

  /** The nonce of the call that has ended the reservation, or is ending it. */
  nonceOf(id: string): string | undefined {
    return this.entries.get(id)?.nonce ?? this.#tombstones.get(id)
  }

  /** Rounds each TTL up, so that a copy never expires early. */
  rows(now: Instant): readonly Row[] {
    return Array.from(this.entries.values(), ({ item, endsAt, nonce }) => ({
      kind: 'reservation-row',
      item: { ...item, forMs: Math.min(item.forMs, Math.max(0, Math.ceil(endsAt - now))) },
      ...(nonce !== undefined && { nonce }),
    }))
  }

  items(now: Instant): readonly AttachedItem[] {
    return this.rows(now).flatMap(({ item, nonce }) => (nonce === undefined ? item : []))
  }

  /** Begins a view with the primary's snapshot. */
  reset(era: number, rows: readonly Pick<Row, 'item' | 'nonce'>[], now: Instant): void {
    this.era = era
    this.serial = 0
    for (const { item, nonce } of rows) this.#put(item, now).nonce = nonce
    const kept = new Set(rows.map(({ item }) => item.id))
    for (const id of this.entries.keys()) if (!kept.has(id)) this.#drop(id, now)
  }

  apply(change: Change, now: Instant): void {
    this.serial += 1
    if (change.kind === 'reservation-put') this.#put(change.item, now)
    else if (change.kind === 'reservation-drop') this.#drop(change.id, now)
    else {
      const entry = this.entries.get(change.id)
      if (entry !== undefined) entry.nonce = change.nonce
    }
  }

  #put(item: AttachedItem, now: Instant): Entry {
    const known = this.entries.get(item.id)
    if (known !== undefined) return known
    const entry = { item, endsAt: now + item.forMs, nonce: undefined }
    this.entries.set(item.id, entry)
    this.bytes += sizeOf(item)
    this.#engine.add(item.id, item.text, now)
    return entry
  }

  #drop(id: string, now: Instant): void {
    const entry = this.entries.get(id)
    if (entry === undefined) return
    this.entries.delete(id)
    this.bytes -= sizeOf(entry.item)
    this.#engine.remove(id, (entry.nonce ?? ABANDONED) === ABANDONED, now)
    if (entry.nonce !== undefined) this.#tombstones.set(id, entry.nonce)
    const [oldest = ''] = this.#tombstones.keys()
    if (this.#tombstones.size > TOMBSTONES_MAX) this.#tombstones.delete(oldest)
  }
}

/** The bytes that the item takes in the store's record. */
export function sizeOf(item: AttachedItem): number {
  return utf8Of(JSON.stringify(item)).length + 1
}
