/** One member's copy of the reservations. It feeds the lock engine, and is what the member writes to a store. */
import type { LockEngine } from '@holdfast/lock-engine'
import type {
  AttachedItem,
  AttachmentChange,
  AttachmentSource,
} from '@holdfast/membership/internal'
import type { Instant } from '@holdfast/primitives'
import { ABANDONED, type Change, type Row } from './messages.ts'
import { Quota } from './quota.ts'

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
  readonly quota: Quota = new Quota()
  readonly entries: Map<string, Entry> = new Map()
  readonly #tombstones = new Map<string, string>()
  /** A new iterator would have to skip the deleted keys each time. */
  readonly #oldest = this.#tombstones.keys()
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

  rows(now: Instant): readonly Row[] {
    return Array.from(this.entries.values(), (entry) => {
      const [item, { nonce }] = [copyOf(entry, now), entry]
      return nonce === undefined ? { item } : { item, nonce }
    })
  }

  /** What belongs into the store. */
  items(now: Instant): readonly AttachedItem[] {
    return [...this.entries.values()].filter(isStored).map((entry) => copyOf(entry, now))
  }

  /** What the store must learn of a change that has just been applied. */
  toStore(change: Change, now: Instant): readonly AttachmentChange[] {
    const id = change.kind === 'reservation-put' ? change.item.id : change.id
    const entry = this.entries.get(id)
    if (change.kind === 'reservation-drop') return []
    return [{ id, item: entry && isStored(entry) ? copyOf(entry, now) : undefined }]
  }

  /** Takes a part of a snapshot. */
  add(rows: readonly Row[], now: Instant): void {
    for (const { item, nonce } of rows) this.#put(item, now).nonce = nonce
  }

  /** Begins a view with the primary's snapshot. */
  reset(era: number, rows: readonly Row[], now: Instant): void {
    this.era = era
    this.serial = 0
    this.add(rows, now)
    if (rows.length === this.entries.size) return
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
    this.quota.count(item, 1)
    this.#engine.add(item.id, item.text, now)
    return entry
  }

  #drop(id: string, now: Instant): void {
    const entry = this.entries.get(id)
    if (entry === undefined) return
    this.entries.delete(id)
    this.quota.count(entry.item, -1)
    this.#engine.remove(id, (entry.nonce ?? ABANDONED) === ABANDONED, now)
    if (entry.nonce !== undefined) this.#tombstones.set(id, entry.nonce)
    if (this.#tombstones.size > TOMBSTONES_MAX)
      this.#tombstones.delete(this.#oldest.next().value ?? '')
  }
}

function isStored({ nonce }: Entry): boolean {
  return nonce === undefined
}

/** Rounds the TTL up, so that a copy never expires early. */
function copyOf({ item, endsAt }: Entry, now: Instant): AttachedItem {
  return { ...item, forMs: Math.min(item.forMs, Math.max(0, Math.ceil(endsAt - now))) }
}
