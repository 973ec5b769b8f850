/** What a writer knows of the table's rows, and which of them it has yet to write. */
import { hashOf } from '../../model/attachment.ts'
import { parseObject, toAsciiJson } from '../../model/json.ts'
import { type DatedItem, isDatedItem, type TableRow } from '../../model/table.ts'
import { SKEW_MAX_MS } from './wall-clock.ts'

/** etcd allows 128 operations and 1.5 MiB in a transaction. */
const BATCH_ROWS_MAX = 100
const BATCH_BYTES_MAX = 128 * 1_024

interface Row {
  readonly slot: number
  readonly hash: number
  readonly expiry: number
}

export class TableRows {
  slots = 0
  checksum = 0
  readonly #byId = new Map<string, Row>()
  #free: number[] = []
  readonly #dirty = new Map<string, DatedItem | undefined>()

  get isClean(): boolean {
    return this.#dirty.size === 0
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
    const row = this.#byId.get(id)
    const isStored =
      row && item ? Math.abs(row.expiry - expiryOf(item)) <= SKEW_MAX_MS : !(row ?? item)
    if (isStored) this.#dirty.delete(id)
    else this.#dirty.set(id, item)
  }

  /** Removals come first, so that new items get their slots. */
  setAll(items: readonly DatedItem[]): void {
    this.#dirty.clear()
    const kept = new Set(items.map(({ id }) => id))
    for (const id of this.#byId.keys()) if (!kept.has(id)) this.set(id, undefined)
    for (const item of items) this.set(item.id, item)
  }

  /** The rows of the next write. Discard this object unless the store acknowledges them. */
  takeBatch(): readonly TableRow[] {
    const texts = new Map<number, string>()
    let bytes = 0
    for (const [id, item] of this.#dirty) {
      if (texts.size === BATCH_ROWS_MAX || bytes >= BATCH_BYTES_MAX) break
      this.#dirty.delete(id)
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
    this.#byId.set(item.id, { slot, hash, expiry: expiryOf(item) })
    this.checksum = (this.checksum ^ hash) >>> 0
  }

  #vacate(id: string): number | undefined {
    const row = this.#byId.get(id)
    this.#byId.delete(id)
    this.checksum = (this.checksum ^ (row?.hash ?? 0)) >>> 0
    return row?.slot
  }
}

function expiryOf({ at, forMs }: DatedItem): number {
  return at === undefined ? 0 : at + forMs
}
