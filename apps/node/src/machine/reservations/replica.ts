/** One member's copy of the reservations. It feeds the lock engine, and is what the member writes to a store. */
import type { LockEngine } from '@holdfast/lock-engine'
import type {
  AttachedItem,
  AttachmentChange,
  AttachmentSource,
} from '@holdfast/membership/internal'
import type { Instant } from '@holdfast/primitives'
import { Buckets, type Entry } from './buckets.ts'
import { ABANDONED, type Change, type Row } from './messages.ts'
import { Quota } from './quota.ts'

/** How many dropped reservations keep their nonce, for a client whose answer was lost. */
const TOMBSTONES_MAX = 16_384

export class Replica implements AttachmentSource {
  era = 0
  serial = 0
  readonly quota: Quota = new Quota()
  readonly entries: Buckets = new Buckets()
  /** The ids of the entries that have a nonce. */
  readonly ending: Set<string> = new Set()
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

  /** What belongs into the store. */
  *items(now: () => Instant): Iterable<AttachedItem> {
    for (const entry of this.entries.all()) if (isStored(entry)) yield itemOf(entry, now())
  }

  /** What the store must learn of a change that has just been applied. */
  toStore(change: Change, now: Instant): readonly AttachmentChange[] {
    if (change.kind === 'reservation-drop') return []
    return [this.stateOf(change.kind === 'reservation-put' ? change.item.id : change.id, now)]
  }

  stateOf(id: string, now: Instant): AttachmentChange {
    const entry = this.entries.get(id)
    return { id, item: entry && isStored(entry) ? itemOf(entry, now) : undefined }
  }

  /** Takes a row of the primary. Returns false if this copy had it already. */
  add({ item, nonce }: Row, now: Instant): boolean {
    const known = this.entries.get(item.id)
    const entry = known ?? this.#put(item, now)
    if (entry.nonce !== nonce) this.#setNonce(entry, nonce)
    return known === undefined || known.nonce !== nonce
  }

  apply(change: Change, now: Instant): void {
    this.serial += 1
    const entry = this.entries.get(change.kind === 'reservation-put' ? change.item.id : change.id)
    if (entry === undefined) {
      if (change.kind === 'reservation-put') this.#put(change.item, now)
    } else if (change.kind === 'reservation-drop') this.drop(entry, now)
    else if (change.kind === 'reservation-end') this.#setNonce(entry, change.nonce)
  }

  #put({ id, text, forMs, mayReappear }: AttachedItem, now: Instant): Entry {
    const entry = { id, text, forMs, mayReappear, endsAt: now + forMs, nonce: undefined }
    this.entries.set(entry)
    this.quota.count(entry, 1)
    this.#engine.add(id, text, now)
    return entry
  }

  #setNonce(entry: Entry, nonce: string | undefined): void {
    this.entries.set({ ...entry, nonce })
    if (nonce === undefined) this.ending.delete(entry.id)
    else this.ending.add(entry.id)
  }

  drop(entry: Entry, now: Instant): void {
    const { id, nonce } = entry
    this.entries.delete(entry)
    this.ending.delete(id)
    this.quota.count(entry, -1)
    this.#engine.remove(id, (nonce ?? ABANDONED) === ABANDONED, now)
    if (nonce !== undefined) this.#tombstones.set(id, nonce)
    if (this.#tombstones.size > TOMBSTONES_MAX)
      this.#tombstones.delete(this.#oldest.next().value ?? '')
  }
}

function isStored({ nonce }: Entry): boolean {
  return nonce === undefined
}

/** Rounds the TTL up, so that a copy never expires early. */
export function itemOf(
  { id, text, forMs, mayReappear, endsAt }: Entry,
  now: Instant,
): AttachedItem {
  return { id, text, forMs: Math.min(forMs, Math.max(0, Math.ceil(endsAt - now))), mayReappear }
}
