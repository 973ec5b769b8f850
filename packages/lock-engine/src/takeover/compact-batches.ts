/**
 * Packs the compact locks that a view moves into batches, and keeps them until their new master has answered.
 *
 * Invariant L9: until that answer, the sender reports the names to the directory in every view. A batch may arrive
 * some views late, when another node keeps the entry, and that node would appoint a second master.
 * `moved-trees.ts` does the same for single records.
 */
import type { Epoch, NodeId } from '@holdfast/primitives'
import type { CopyGroup } from '../compact/master-copies.ts'
import { type CompactLock, plainTerms, type SharedFields } from '../model/compact-lock.ts'
import { keyOf, type ResourceKey } from '../model/resource-key.ts'
import type { Mastery } from '../model/view.ts'
import { type CompactTransfer, compactBatchMax } from '../protocol/compact-transfer.ts'
import { entryFor, type Transfer } from '../protocol/transfer.ts'
import { wholeMs } from '../services/lock-times.ts'
import type { Job } from '../services/long-work.ts'
import type { LockTables } from './lock-tables.ts'
import type { ViewChange } from './rule.ts'

/** A session of this node, or the group of a compact master copy. */
type Source = number | CopyGroup

interface OpenBatch {
  readonly record: CompactTransfer
  readonly common: SharedFields
  characters: number
}

/** All batches of one view for one new master. */
export interface Shipment {
  readonly mastery: Mastery
  readonly records: CompactTransfer[]
  /** The batches that have room left. */
  readonly open: Map<Source, OpenBatch[]>
  /** The names that notes have since taken from that master. */
  readonly movedOn: Set<ResourceKey>
}

/** A session may have a label for each lock, so the search for a fitting batch needs a bound. */
const OPEN_MAX = 16

export class CompactBatches {
  readonly #tables: LockTables
  readonly #locksMax: number
  readonly #packing = new Map<NodeId, Shipment>()
  readonly #unanswered = new Set<Shipment>()

  constructor(tables: LockTables) {
    this.#tables = tables
    this.#locksMax = Math.min(compactBatchMax.locks, Math.ceil(tables.limits.portion / 4))
  }

  shipmentTo(mastery: Mastery): Shipment {
    const known = this.#packing.get(mastery.master)
    if (known !== undefined) return known
    const shipment: Shipment = { mastery, records: [], open: new Map(), movedOn: new Set() }
    this.#packing.set(mastery.master, shipment)
    return shipment
  }

  /** `marks`: what this node hands over as the old master. */
  add(
    to: Shipment,
    source: Source,
    compact: CompactLock,
    { number, marks }: { number: number; marks: number },
  ): void {
    const { common } = compact
    const open = to.open.get(source) ?? []
    let batch = open.find((one) => one.common === common)
    if (batch === undefined) {
      batch = { record: this.#newRecord(to.mastery, source, compact), common, characters: 0 }
      to.records.push(batch.record)
      to.open.set(source, open)
      if (open.push(batch) > OPEN_MAX) open.shift()
    }
    const { record } = batch
    record.names.push(compact.name)
    record.numbers.push(number)
    record.sessionLocks.push(compact.lock)
    record.terms.push((compact.terms & plainTerms) | marks)
    record.counters.push(compact.counter)
    record.heldMs.push(wholeMs(this.#tables.now, compact.since))
    batch.characters += compact.name.length
    if (record.names.length === this.#locksMax || batch.characters >= compactBatchMax.characters)
      open.splice(open.indexOf(batch), 1)
  }

  #newRecord(
    { takenOver }: Mastery,
    source: Source,
    { session, common }: CompactLock,
  ): CompactTransfer {
    const { holders, view } = this.#tables
    const { space, era, label } = common
    const isReport = typeof source === 'number'
    const route = isReport
      ? holders.registry.routeOf({ session, survival: undefined })
      : source.route
    return {
      kind: 'lone',
      takenOver,
      holder: isReport ? view.self : source.holder,
      session,
      isReport,
      isLast: false,
      space,
      era,
      names: [],
      numbers: [],
      sessionLocks: [],
      terms: [],
      counters: [],
      heldMs: [],
      ...(route && { route: { id: route.id, number: route.number } }),
      ...(label && { label }),
    }
  }

  /** Adds the batches for other nodes, and the entries of earlier ones. Returns the batches for this node. */
  *send(change: ViewChange, transfers: Transfer[]): Job<readonly CompactTransfer[]> {
    for (const shipment of this.#unanswered) yield* this.#reportNames(shipment, change, transfers) // L9
    const own = this.#packing.get(change.view.self)
    for (const [to, shipment] of this.#packing) {
      const last = shipment.records.at(-1)
      if (shipment === own || last === undefined) continue
      last.isLast = true
      this.#unanswered.add(shipment)
      // The public type of a transfer lists only the records that every release takes. Recovery reads none of them.
      for (const record of shipment.records)
        yield void transfers.push({ to, record } as unknown as Transfer)
    }
    this.#packing.clear()
    return own?.records ?? []
  }

  *#reportNames(shipment: Shipment, change: ViewChange, transfers: Transfer[]): Job {
    const { mastery, records, movedOn } = shipment
    if (change.movesAllOf(mastery)) {
      this.#unanswered.delete(shipment)
      return
    }
    for (const key of keysIn(records)) {
      if (change.apply(key, mastery) !== mastery) movedOn.add(key)
      const to = change.directory(key)
      if (to !== mastery.master && !movedOn.has(key)) transfers.push(entryFor(to, key, mastery))
      yield
    }
  }

  onTaken(from: NodeId, takenOver: Epoch): void {
    for (const one of this.#unanswered) {
      if (one.mastery.master === from && one.mastery.takenOver === takenOver)
        this.#unanswered.delete(one)
    }
  }
}

function* keysIn(records: readonly CompactTransfer[]): Iterable<ResourceKey> {
  for (const { space, names } of records) for (const name of names) yield keyOf({ space, name })
}
