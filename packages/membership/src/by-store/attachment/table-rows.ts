/** What a writer knows of the table's rows, and which of them it has yet to write. */
import { chain } from '@holdfast/primitives/internal'
import { hashOf } from '../../model/attachment.ts'
import { parseObject, toAsciiJson } from '../../model/json.ts'
import { type DatedItem, isDatedItem, type TableRow } from '../../model/table.ts'
import { SKEW_MAX_MS } from './wall-clock.ts'

/** etcd allows 128 operations and 1.5 MiB in a transaction. */
const BATCH_ROWS_MAX = 100
const BATCH_BYTES_MAX = 128 * 1_024
const STEP_ROWS = 1_000

export class TableRows {
  slots = 0
  checksum = 0
  /** The slot of each item. An object for each row would cause the garbage collections that stall a slow node. */
  readonly #byId = new Map<string, number>()
  readonly #hashes: number[] = []
  readonly #expiries: number[] = []
  /** The last comparison during which the item of each slot was set. */
  readonly #comparedIn: number[] = []
  #free: number[] = []
  readonly #ended = new Set<string>()
  readonly #changed = new Map<string, DatedItem>()
  #comparisons = 0

  get isClean(): boolean {
    return this.#ended.size + this.#changed.size === 0
  }

  /** Takes the stored rows of the next slots, up to `to`, and returns their items. */
  read(rows: readonly TableRow[], to: number): readonly DatedItem[] {
    const texts = new Map(rows.map(({ slot, text }) => [slot, text]))
    const items: DatedItem[] = []
    for (; this.slots < to; this.slots += 1) {
      const text = texts.get(this.slots) || '{}'
      const item = parseObject(text)
      if (isDatedItem(item)) {
        this.#fill(this.slots, item, text)
        items.push(item)
      } else this.#free.push(this.slots)
    }
    return items
  }

  set(id: string, item: DatedItem | undefined): void {
    const slot = this.#byId.get(id)
    if (slot !== undefined) this.#comparedIn[slot] = this.#comparisons
    this.#ended.delete(id)
    this.#changed.delete(id)
    if (item === undefined && slot !== undefined) this.#ended.add(id)
    if (item === undefined) return
    const expiry = slot === undefined ? undefined : this.#expiries[slot]
    const isStored = expiry !== undefined && Math.abs(expiry - expiryOf(item)) <= SKEW_MAX_MS
    if (!isStored) this.#changed.set(id, item)
  }

  /** Notes what differs from these items, a part in each step. Meanwhile `set` must get each change, and no write may begin. */
  *compare(items: Iterable<DatedItem>): Iterator<void> {
    this.#comparisons += 1
    this.#changed.clear()
    let visits = 0
    for (const item of items) {
      this.set(item.id, item)
      if (++visits % STEP_ROWS === 0) yield
    }
    for (const [id, slot] of this.#byId) {
      if (this.#comparedIn[slot] !== this.#comparisons) this.set(id, undefined)
      if (++visits % STEP_ROWS === 0) yield
    }
  }

  /** The rows of the next write. Discard this object unless the store acknowledges them. */
  takeBatch(): readonly TableRow[] {
    const texts = new Map<number, string>()
    let bytes = 0
    // Removals come first, so that new items get their slots.
    for (const id of chain(this.#ended.values(), this.#changed.keys())) {
      if (texts.size === BATCH_ROWS_MAX || bytes >= BATCH_BYTES_MAX) break
      const item = this.#changed.get(id)
      this.#ended.delete(id)
      this.#changed.delete(id)
      const slot = this.#vacate(id) ?? this.#free.pop() ?? this.slots++
      const text = item === undefined ? '' : toAsciiJson(item)
      if (item === undefined) this.#free.push(slot)
      else this.#fill(slot, item, text)
      texts.set(slot, text)
      bytes += text.length
    }
    if (this.#byId.size === 0) [this.slots, this.#free] = [0, []]
    return Array.from(texts, ([slot, text]) => ({ slot, text }))
  }

  #fill(slot: number, item: DatedItem, text: string): void {
    const hash = hashOf(text)
    this.#byId.set(item.id, slot)
    this.#hashes[slot] = hash
    this.#expiries[slot] = expiryOf(item)
    this.#comparedIn[slot] = 0
    this.checksum = (this.checksum ^ hash) >>> 0
  }

  #vacate(id: string): number | undefined {
    const slot = this.#byId.get(id)
    if (slot === undefined) return undefined
    this.#byId.delete(id)
    this.checksum = (this.checksum ^ (this.#hashes[slot] ?? 0)) >>> 0
    return slot
  }
}

function expiryOf({ at, forMs }: DatedItem): number {
  return at === undefined ? 0 : at + forMs
}
