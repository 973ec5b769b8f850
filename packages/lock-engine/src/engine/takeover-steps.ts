/**
 * The engine's steps in a view change, in the order in which recovery calls them. `takeover/README.md`
 * follows one lock through them.
 *
 * A step may visit millions of locks while the node must keep sending heartbeats. So it pauses after each
 * chunk, and returns a continuation (`Rest`).
 *
 * Invariant S1: nothing else modifies the tables during a pause, so each step is effectively atomic.
 * Otherwise a request that arrives midway through `install` could be granted on a tree that the new view has
 * moved, but that the step has not reached yet.
 */

import type { Instant, NodeId } from '@holdfast/primitives'
import { chain } from '@holdfast/primitives/internal'
import { rootOf } from '../model/resource-key.ts'
import type { EngineView } from '../model/view.ts'
import { type CompactTransfer, isCompactTransfer } from '../protocol/compact-transfer.ts'
import { isTransferRecord, type Transfer, type TransferRecord } from '../protocol/transfer.ts'
import { visitsPerClaim } from '../reclaim/batch-verdicts.ts'
import type { Job } from '../services/long-work.ts'
import { acceptBatch } from '../takeover/compact-arrivals.ts'
import { changeTo, lostWithoutLeaving } from '../takeover/rule.ts'
import { correctDirectory } from './dispatch.ts'
import type { Portion, Rest } from './lock-engine.ts'
import { noView, type Tables } from './tables.ts'

/**
 * One item of a recovery step builds or drops all state of a lock, so it costs this many ordinary work steps.
 */
const itemWeight = 4

export class TakeoverSteps {
  readonly #tables: Tables
  readonly #chunkSize: number

  /** The records of locks and moved trees that recovery has not taken yet. The next one is last. */
  #lockTransfers: Transfer[] = []
  /** The entries for directory nodes. Recovery takes them after `#lockTransfers`. */
  #entries: Iterator<Transfer | undefined, void> | undefined
  #hasRest = false

  constructor(tables: Tables) {
    this.#tables = tables

    this.#chunkSize = Math.ceil(tables.limits.portion / itemWeight)
  }

  /** True while the tables are halfway through a step (S1). */
  get isPaused(): boolean {
    return this.#hasRest || this.#lockTransfers.length > 0
  }

  *install(view: EngineView): Job {
    const tables = this.#tables
    const { view: before, takeover, spaces } = tables
    const change = changeTo(view, before === noView ? undefined : before)
    const died = lostWithoutLeaving(change.lost, view, before)
    yield* tables.holders.pause()
    for (const node of change.lost) if (!died.includes(node)) yield* takeover.orphans.take(node)
    yield* takeover.compact.install(change)
    takeover.current.install(change)
    tables.setView(view)
    tables.activity.install(view, tables.now)
    yield* takeover.directory.install(change)
    tables.search.install(view)
    yield* tables.reclaims.install(change.lost)
    tables.queries.install()

    const transfers: Transfer[] = []
    yield* takeover.holder.install(change, transfers)
    yield* takeover.master.install(change, transfers)
    yield* takeover.holder.report(transfers)
    for (const batch of yield* takeover.compact.batches.send(change, transfers)) {
      this.#acceptBatch(view.self, batch)
      yield* batch.names.map(() => undefined)
    }
    yield* spaces.onInstalled({
      epoch: view.epoch,
      members: view.members.map(({ id }) => id),
      lost: died,
    })

    this.#lockTransfers = transfers.reverse()
    this.#entries = chain(takeover.directory.entries(), takeover.compact.entries(change))
  }

  transfers(): Portion {
    const transfers = this.#lockTransfers.splice(-this.#chunkSize).reverse()
    if (this.#lockTransfers.length > 0) return { transfers, hasMoreLocks: true, isOver: false }
    for (
      let left = itemWeight * this.#chunkSize;
      left > 0 && this.#entries !== undefined;
      left -= 1
    ) {
      const next = this.#entries.next()
      if (next.done === true) this.#entries = undefined
      else if (next.value !== undefined) transfers.push(next.value)
    }
    this.#tables.handleOwnMessages()
    return { transfers, hasMoreLocks: false, isOver: this.#entries === undefined }
  }

  *resume(): Job {
    yield* this.#tables.takeover.holder.resume()
    yield* this.#handleOwnMessages()
  }

  /**
   * Takes one transfer. A record of an older view counts unless its takeover is superseded, because its sender will not
   * repeat it. After a superseded takeover the sender reports again.
   */
  accept(from: NodeId, record: unknown): void {
    if (isTransferRecord(record)) this.#acceptOne(from, record)
    else if (isCompactTransfer(record) && (!record.isReport || record.holder === from))
      this.#acceptBatch(from, record)
    else this.#tables.observe({ kind: 'rejected', from, reason: 'not a transfer record' })
  }

  #acceptBatch(from: NodeId, batch: CompactTransfer): void {
    this.#tables.countVisits(batch.names.length * visitsPerClaim)
    for (const record of acceptBatch(this.#tables, from, batch)) this.#acceptOne(from, record)
  }

  #acceptOne(from: NodeId, record: TransferRecord): void {
    const { view, directory, compact, takeover } = this.#tables
    const { key, takenOver } = record
    if (record.kind === 'final-write' && record.adopted?.holder === view.self)
      takeover.holder.onAdopterEnded(from, record.adopted)
    if (record.kind === 'entry' && record.master !== view.self) {
      // A compact lock has no entry at its own node. It gets one now, so that an outdated report cannot count (L1).
      compact.expandKey(key)
      takeover.directory.accept(key, record, record.toldIn)
    } else if (record.kind === 'entry' && from === view.self) {
      // This node masters the name, and is its directory node from now on (D2).
      directory.index(key, record)
    } else if (record.kind === 'entry' && takenOver < view.epoch) {
      // The sender's records have arrived. Its entry creates no tree, because the directory node might never
      // learn of that tree (D1).
      this.#tables.send(from, { kind: 'taken', key, takenOver })
    } else if (takeover.current.isAwaited(key, takenOver)) {
      compact.expandKey(rootOf(key)) // L7
      const root = takeover.master.accept(from, record)
      if (root !== undefined) directory.index(root, { master: view.self, takenOver })
    }
  }

  *activate(): Job {
    yield* this.#tables.takeover.compact.activate()
    yield* this.#tables.takeover.master.activate()
    yield* this.#tables.spaces.onActivated()
    yield* this.#handleOwnMessages()
  }

  *open(): Job {
    const { takeover, holders, spaces } = this.#tables
    this.#tables.reclaims.onTransfersDone()
    takeover.current.open()
    this.#tables.proposals.onOpen(this.#tables.now)
    yield* takeover.compact.open()
    yield* takeover.master.open()
    yield* takeover.directory.open()
    yield* this.#tables.reserved.open()
    for (const key of takeover.master.unretired.splice(0))
      if (!this.#tables.masters.trees.get(key)) yield correctDirectory(this.#tables, key)
    yield* holders.open()
    yield* spaces.onOpened()
    yield* this.#handleOwnMessages()
  }

  *#handleOwnMessages(): Job {
    while (this.#tables.handleOwnMessage()) yield
  }

  // --- chunking --------------------------------------------------------------------------------

  /** Runs the first chunk of a step. */
  begin(step: Job, now: Instant): Rest {
    this.#proceed(step, now)
    return this.#hasRest ? this.#restOf(step) : undefined
  }

  *#restOf(step: Job): NonNullable<Rest> {
    while (this.#hasRest) this.#proceed(step, yield)
  }

  #proceed(step: Job, now: Instant): void {
    this.#tables.now = now
    this.#hasRest = true
    for (let left = this.#chunkSize; left > 0 && this.#hasRest; left -= 1)
      this.#hasRest = step.next().done !== true
  }
}
