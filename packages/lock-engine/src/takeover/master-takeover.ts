/**
 * The master's steps in a view change. It keeps or hands over each of its trees, collects the transfers for
 * those it takes over, and rebuilds them at `open`. The README in this directory gives the order of the
 * steps.
 *
 * These invariants preserve mutual exclusion across the change:
 * - A tree that moves away is dropped in `install`, before this node's transfers are sent. Otherwise the old
 *   and the new master could both grant.
 * - A tree that is taken over stays closed, granting nothing, until `open`. Otherwise it could grant EX while
 *   a survivor's record of its own EX is still in flight. Records are accepted only into a closed tree of the
 *   same takeover.
 * - A removed node's locks are *retained*: they keep blocking others until `activate`. That node may only be
 *   partitioned, with its lease still valid, so freeing them in `install` would let two programs hold the
 *   same lock.
 */

import type { Epoch, NodeId } from '@holdfast/primitives'
import { BusyMap } from '@holdfast/primitives/internal'
import { notifyHolders } from '../master/blocking.ts'
import { pass } from '../master/granting.ts'
import type { MasterServices } from '../master/master-services.ts'
import type { MasterTable } from '../master/master-table.ts'
import { hasOnlyPlaceholders } from '../master/placeholders.ts'
import type { MasterCopy, Resource, Tree } from '../master/resource.ts'
import { noteSurvival } from '../master/survival.ts'
import { type ResourceKey, rootOf } from '../model/resource-key.ts'
import type { Mastery } from '../model/view.ts'
import { entryFor, type Transfer, type TransferRecord } from '../protocol/transfer.ts'
import type { Job } from '../services/long-work.ts'
import { MovedTrees, valueRecordsOf } from './moved-trees.ts'
import { acceptLock, type FinalWrite, finishRebuild } from './rebuild.ts'
import { addHandover, emptyHandover, newRebuilt, type RebuiltResource } from './rebuild-state.ts'
import { freeRetained, retain } from './retained-locks.ts'
import type { ViewChange } from './rule.ts'

export class MasterTakeover {
  readonly #master: MasterServices
  readonly #table: MasterTable
  readonly movedTrees: MovedTrees = new MovedTrees()
  /** The transferred state of resources that are not open yet. */
  readonly #rebuilt = new BusyMap<Resource, RebuiltResource>()
  /** Writes of unlocks in flight, for resources that are not open yet. */
  /** How many resources with only placeholders have moved in this view. */
  #reservedValues = { orphans: 0, tickets: 0 }
  #finalWrites: FinalWrite[] = []
  /** Their resources. Only a tree on this node takes such a write, so these names cannot be compact (L7). */
  readonly written: Set<ResourceKey> = new Set()
  /** The reserved names whose `retire` a view change has cut off. With a stale entry, no node would list their tickets. */
  readonly unretired: ResourceKey[] = []
  /**
   * The view in which this node restores all value blocks of its previous incarnation. A later view may have
   * dropped some.
   */
  #allValuesIn: Epoch | undefined

  constructor(master: MasterServices, table: MasterTable) {
    this.#master = master
    this.#table = table
  }

  /**
   * Hands over the trees that move away, and retains the locks of lost nodes. Adds the transfers: the value blocks
   * of those trees, and entries for directory nodes.
   */
  *install(change: ViewChange, transfers: Transfer[]): Job {
    this.#reservedValues = { orphans: 0, tickets: 0 }
    const { trees, copies } = this.#table
    this.#finalWrites = this.#finalWrites.filter(
      ({ takenOver }) => !this.#master.isSuperseded(takenOver),
    )
    trees.forgetUnackedDenials(change.lost)
    yield* this.movedTrees.install(change, transfers)
    for (const tree of trees) {
      yield
      const mastery = { master: change.view.self, takenOver: tree.takenOver }
      const next = change.apply(tree.key, mastery)
      const own =
        next === mastery ? this.#keep(tree, change) : yield* this.#handOver(tree, next, change)
      // Push one by one: a tree may have a million resources, too many for the arguments of one call.
      for (const transfer of own) transfers.push(transfer)
    }
    const retained = yield* this.#remainingRetained()
    yield* copies.routes.retain(change.lost)
    for (const copy of copies.takeHolders(change.lost)) {
      if (this.#lose(copy)) retained.push(copy)

      yield
    }
    copies.retained = retained
    this.#table.released = this.#table.released.filter(({ from }) => !change.lost.has(from))
  }

  /** The retained locks on resources that this node still masters. */
  *#remainingRetained(): Job<MasterCopy[]> {
    const retained: MasterCopy[] = []
    for (const copy of this.#table.copies.retained) {
      if (this.#table.isStillRetained(copy)) retained.push(copy)
      yield
    }
    return retained
  }

  /**
   * Handles a lock of a removed node, and returns true if it is retained. An adopted orphan is removed
   * immediately, because its adopter holds the lock.
   */
  #lose(copy: MasterCopy): boolean {
    const { passes, adoptions, released } = this.#table
    const { resource, range } = copy
    if (!adoptions.isAdopted(copy)) {
      // A granted lock stays in place, so it unblocks nothing and needs no grant pass.
      if (!copy.placed || copy.queue !== 'granted') passes.add(resource, [])
      return retain(copy)
    }
    resource.end(copy)
    // The lock may itself be an adopter. Release its own former lock, and discard its deferred messages.
    noteSurvival(copy, { retained: true })
    adoptions.onTook(copy)
    for (const message of adoptions.end(copy)) released.push(message)
    passes.add(resource, [range])
    return false
  }

  #keep(tree: Tree, change: ViewChange): readonly Transfer[] {
    const { early, trees } = this.#table
    if (tree.state === 'retiring') {
      // The name may have another master by now, and this view may move it back here. So the old tree goes at once.
      trees.retired(tree.key)
      if (this.#table.placeholders.has(tree.key)) this.unretired.push(tree.key)
      return []
    }
    for (const message of early.take(tree)) {
      if (!change.lost.has(message.from)) early.add(tree, message)
    }
    const { key, takenOver, entryAt } = tree
    // Tokens of a newer epoch are above all others, so the counter begins again.
    tree.counter = 0
    const to = change.directory(key)
    if (change.keepsEntry(entryAt, to)) return []
    tree.entryAt = to
    const { self: master, epoch } = change.view
    return [entryFor(to, key, { master, takenOver }, epoch)]
  }

  /** Hands over the value blocks of an open tree. The holders report the locks of every tree. */
  *#handOver(tree: Tree, next: Mastery, change: ViewChange): Job<readonly Transfer[]> {
    const transfers: Transfer[] = []
    const isAdopted = (copy: MasterCopy): boolean => this.#table.adoptions.isAdopted(copy)
    for (const resource of tree.resources) {
      this.#rebuilt.delete(resource)
      if (tree.state === 'open' && this.#handsOverValueOf(resource))
        transfers.push(...(yield* valueRecordsOf(resource, next, isAdopted)))
      yield
    }
    if (transfers.length > 0) {
      const directory = change.directory(tree.key)
      if (next.master !== change.view.self) this.movedTrees.add(tree.key, next)
      // The new master does not know of its tree yet, and the holders may be dead. So this node sends the entry.
      if (next.master !== directory) transfers.push(entryFor(directory, tree.key, next))
    }
    yield* this.#table.drop(tree)
    return transfers
  }

  /**
   * A backlog of reservations must not become as many trees at other masters. So a view moves only some of the values that
   * no lock keeps. The others are invalid, as after this node's death, and `redeem` restores that of a ticket.
   */
  #handsOverValueOf(resource: Resource): boolean {
    if (resource.isEmpty || !hasOnlyPlaceholders(resource)) return !resource.isEmpty
    const kind = this.#table.placeholders.backings.has(resource.key) ? 'orphans' : 'tickets'
    return ++this.#reservedValues[kind] <= this.#master.limits.backlogFrom
  }

  /** Adds a transfer to a closed tree. The first one creates the tree, and returns its root for the directory. */
  accept(from: NodeId, record: TransferRecord): ResourceKey | undefined {
    const { trees, copies } = this.#table
    const { key, takenOver } = record
    if (record.kind === 'final-write') {
      this.#finalWrites.push({ ...record, holder: from })
      this.written.add(key)
      return undefined
    }
    const known = trees.treeOf(key)
    if (known !== undefined && (known.state !== 'closed' || known.takenOver !== takenOver)) {
      return undefined
    }
    const tree = known ?? trees.takeOver(rootOf(key), takenOver)
    if (record.kind !== 'entry') {
      const resource = trees.resourceIn(tree, key)
      const rebuilt = this.rebuiltOf(resource)
      if (record.kind === 'value') {
        addHandover(rebuilt, record)
        this.#master.send(from, { kind: 'taken', key: tree.key, takenOver })
      } else if (copies.get(from, record.lock) === undefined) {
        if (record.route !== undefined) copies.routes.learn(from, record.session, record.route)
        copies.add(acceptLock(this.#master, rebuilt, from, record)) // G3
      }
    }
    return known === undefined ? tree.key : undefined
  }

  /** See `LockEngine.expectAllValues`. */
  expectAllValues(): void {
    this.#allValuesIn = this.#master.view.epoch
  }

  get hasAllValues(): boolean {
    return this.#allValuesIn === this.#master.view.epoch
  }

  /** The state collected from transfers and reclaims for a resource in a closed tree. */
  rebuiltOf(resource: Resource): RebuiltResource {
    const rebuilt = this.#rebuilt.get(resource) ?? newRebuilt(resource)
    this.#rebuilt.set(resource, rebuilt)
    return rebuilt
  }

  /** The view is active, so lost nodes have stopped. Frees their locks on resources that did not move. */
  *activate(): Job {
    const { copies, adoptions } = this.#table
    this.#table.runDuePasses()
    const retained = yield* this.#remainingRetained()
    copies.retained = []
    yield* copies.routes.forgetRetained()
    for (const copy of retained) yield adoptions.onTook(copy)
    for (const resource of yield* freeRetained(retained)) {
      if (resource.tree.state === 'open') pass(this.#master, resource, [undefined])
      this.#table.noteIdle(resource)
      yield
    }
  }

  /** All transfers have arrived: rebuilds the trees that this node took over, and resumes granting. */
  *open(): Job {
    const writes = Map.groupBy(this.#finalWrites, ({ key }) => key)
    const taken: ResourceKey[] = []
    for (const tree of this.#table.trees) {
      if (tree.state === 'closed') {
        taken.push(tree.key)
        yield* this.#open(tree, writes)
      } else yield
    }
    const [key] = taken
    if (key !== undefined) this.#master.observe({ kind: 'taken-over', key, count: taken.length })
    this.#finalWrites = []
    this.written.clear()
  }

  *#open(tree: Tree, writes: ReadonlyMap<ResourceKey, readonly FinalWrite[]>): Job {
    const messages = this.#table.early.take(tree)
    tree.state = 'open'
    const resources: readonly Resource[] = [...tree.resources]
    for (const resource of resources) {
      const rebuilt = this.#rebuilt.get(resource) ?? newRebuilt(resource)
      this.#rebuilt.delete(resource)
      if (this.hasAllValues) rebuilt.handedOver ??= emptyHandover(resource)
      const own = writes.get(resource.key)?.filter(({ takenOver }) => takenOver === tree.takenOver)
      yield* finishRebuild(this.#master, this.#table, rebuilt, own ?? [])
      yield
    }
    for (const { from, message } of messages) {
      if (message.kind === 'request') this.#table.serveRequest(from, tree, message)
      else this.#table.onHolder(from, message)
      yield
    }
    for (const resource of resources) {
      notifyHolders(this.#master, resource)
      this.#table.noteIdle(resource)
      yield
    }
  }
}
