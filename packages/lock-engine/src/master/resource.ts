/** Resources at their master: each has three queues and a value block, and belongs to a tree. */

import type { Epoch, Instant, NodeId } from '@holdfast/primitives'
import { invariant, Queue } from '@holdfast/primitives/internal'
import { flag, has } from '../model/flags.ts'
import type { LockMode } from '../model/lock-mode.ts'
import type { LockRange, ValueBlock } from '../model/messages.ts'
import type { ResourceKey } from '../model/resource-key.ts'
import { emptyValue } from '../model/value-block.ts'
import { SmallSet } from '../services/small-set.ts'
import { Claims } from './claims.ts'
import type { CopyFields, Holding, Wanting } from './copy-fields.ts'
import { IntervalTree } from './interval-tree.ts'
import { Notices } from './notices.ts'
import { Orphans } from './orphans.ts'
import type { KnownRoute } from './routes.ts'
import { isOrphan, isPlaceholder } from './survival.ts'

/** A lock as its master stores it. `Queue` links copies intrusively, through `before` and `behind`. */
export interface MasterCopy extends CopyFields {
  readonly resource: Resource
  /** Set only by `CopyIndex`. Absent for an orphan, and for a session that cannot fail over. */
  route: KnownRoute<MasterCopy> | undefined
  before: this | undefined
  behind: this | undefined
}

export type WantingCopy = MasterCopy & Wanting
export type HoldingCopy = MasterCopy & Holding

/** The range that a lock released. `undefined` is the whole resource, and `nothing` none of it. */
export type Freed = LockRange | undefined | 'nothing'

/** Counts versions of locks. All trees of one engine share it, so no version stands for two states. */
export interface Versions {
  last: number
}

/** A tree of resources. All of them have one master. */
export class Tree {
  readonly root: Resource
  /** The view in which this node took the tree over; 0: its directory node appointed it. */
  readonly takenOver: Epoch
  /**
   * `open`: grants locks. `closed`: taken over, and transfers may still be missing. `retiring`: idle, and
   * being removed from the directory.
   */
  state: 'open' | 'closed' | 'retiring' = 'open'
  /** The counter of the newest fencing token. */
  counter: number
  /** The directory node that knows this master. */
  entryAt: NodeId | undefined
  /** The view in which this node was appointed, or expanded the name. 0 after a takeover. */
  madeIn: Epoch = 0
  /** Some user's lockspace is mastered by hash. */
  byHash = false
  /** All resources, root first. */
  readonly resources: SmallSet<Resource> = new SmallSet()
  /** Since when there are no locks; `undefined` while there are. `Queue` links idle trees. */
  idleSince: Instant | undefined
  before: Tree | undefined
  behind: Tree | undefined
  readonly #versions: Versions

  constructor(
    { key, takenOver, counter, entryAt }: TreeFields,
    versions: Versions,
    state: Tree['state'] = 'open',
  ) {
    this.takenOver = takenOver
    this.counter = counter
    this.entryAt = entryAt
    this.state = state
    this.#versions = versions
    this.root = new Resource(key, this)
  }

  get key(): ResourceKey {
    return this.root.key
  }

  get isEmpty(): boolean {
    return this.root.isEmpty && this.resources.size === 1
  }

  nextVersion(): number {
    this.#versions.last += 1
    return this.#versions.last
  }
}

/** All that the master must remember of a tree without locks. */
export interface TreeFields extends Pick<Tree, 'key' | 'takenOver' | 'entryAt' | 'counter'> {}

/** The first queue position. Later ones count down from it at the head, and up at the tail. */
const firstPosition = 2 ** 40

export class Resource {
  readonly key: ResourceKey
  readonly tree: Tree
  value: ValueBlock = emptyValue
  /** Locks that are granted all of the resource, and locks that are granted a part of it. */
  readonly granted: Queue<HoldingCopy> = new Queue()
  readonly parts: Queue<HoldingCopy> = new Queue()
  readonly converting: Queue<HoldingCopy & Wanting> = new Queue()
  readonly waiting: Queue<WantingCopy> = new Queue()
  nextPosition: number = firstPosition
  headPosition: number = firstPosition - 1
  /** The granted modes and ranges of all locks, converting ones included. */
  readonly held: Claims<MasterCopy> = new Claims()
  /** The wanted modes and ranges of all queued calls, and of conversions alone. */
  readonly wants: Claims<MasterCopy> = new Claims()
  readonly conversions: Claims<MasterCopy> = new Claims()
  /** Queued calls with `anyOrder`, by what they want. */
  anyOrderCalls:
    | { converting?: IntervalTree<MasterCopy>; waiting?: IntervalTree<MasterCopy> }
    | undefined
  readonly notices: Notices<MasterCopy> = new Notices()
  orphans: Orphans<MasterCopy> | undefined
  /**
   * After a takeover: locks whose unlock is in flight. They block nothing, and keep the resource until that message
   * comes. Never empty.
   */
  unlocking: Set<MasterCopy> | undefined
  /** The scans that are partway through the queues: see `lock-walk.ts`. */
  walks: readonly { onRemove(copy: MasterCopy): void }[] | undefined
  /** Present once a persistent lock was here: see `backings.ts`. */
  settlement: { unsettle(copy: MasterCopy): void } | undefined

  constructor(key: ResourceKey, tree: Tree) {
    this.key = key
    this.tree = tree
    tree.resources.add(this)
  }

  get size(): number {
    return this.granted.size + this.parts.size + this.converting.size + this.waiting.size
  }

  get isEmpty(): boolean {
    return this.size === 0 && this.unlocking === undefined
  }

  *copies(): Iterable<MasterCopy> {
    yield* this.granted
    yield* this.parts
    yield* this.converting
    yield* this.waiting
  }

  /** Also the locks whose unlock is in flight. */
  *allCopies(): Iterable<MasterCopy> {
    yield* this.copies()
    yield* this.unlocking ?? []
  }

  /** All locks that hold a mode, except the range locks in `parts`, which `held` finds. */
  *wholeHolders(): Iterable<HoldingCopy> {
    yield* this.granted
    yield* this.converting
  }

  /** Puts a copy at an end of its queue, or before another copy. Its modes and ranges must not change there. */
  insert(copy: MasterCopy, position: 'head' | 'tail' | MasterCopy = 'tail'): void {
    const queue = this.#queueOf(copy)
    if (position === 'tail') queue.addLast(copy)
    else if (position === 'head') queue.addFirst(copy)
    else queue.addBefore(copy, position)
    copy.placed = true
    copy.version = this.tree.nextVersion()
    if (copy.granted !== undefined) this.held.add(copy, copy.granted, copy.range)
    const { wanted } = copy
    if (wanted !== undefined) {
      this.wants.add(copy, wanted.mode, wanted.range)
      if (copy.queue === 'converting') this.conversions.add(copy, wanted.mode, wanted.range)
      if (has(wanted.flags, flag.anyOrder)) this.#anyOrderCallsOf(copy)?.add(wanted.range, copy)
    }
    this.notices.added(copy)
    if (isOrphan(copy) && !isPlaceholder(copy)) this.noteOrphan(copy)
  }

  /** Takes a copy out of its queue. Does nothing for a copy in no queue. */
  remove(copy: MasterCopy): void {
    if (!copy.placed) return
    if (this.walks !== undefined) for (const walk of this.walks) walk.onRemove(copy)
    this.#queueOf(copy).remove(copy)
    copy.placed = false
    copy.version = this.tree.nextVersion()
    this.orphans?.forget(copy)
    this.settlement?.unsettle(copy)
    if (copy.granted !== undefined) this.held.remove(copy, copy.granted, copy.range)
    const { wanted } = copy
    if (wanted !== undefined) {
      this.wants.remove(copy, wanted.mode, wanted.range)
      if (copy.queue === 'converting') this.conversions.remove(copy, wanted.mode, wanted.range)
      if (has(wanted.flags, flag.anyOrder)) {
        const isFound = this.#anyOrderCallsOf(copy)?.remove(wanted.range, copy)
        invariant(isFound === true, 'a queued call is found by what it wants')
      }
    }
    this.notices.removed(copy)
  }

  /** Takes an ending copy out of its queue, or out of `unlocking`. */
  end(copy: MasterCopy): void {
    this.remove(copy)
    if (this.unlocking?.delete(copy) && this.unlocking.size === 0) this.unlocking = undefined
  }

  /** Demotes a converting lock to NL, keeping its queue position. */
  demote(copy: MasterCopy): void {
    if (copy.granted === undefined || copy.queue !== 'converting') return
    this.held.remove(copy, copy.granted, copy.range)
    copy.granted = 'NL'
    this.held.add(copy, copy.granted, copy.range)
    copy.version = this.tree.nextVersion()
  }

  /** The lock's session has ended, so nobody can be notified. */
  noteOrphan(copy: MasterCopy): void {
    if (!copy.placed) return
    this.notices.stopListening(copy)
    this.orphans ??= new Orphans()
    this.orphans.add(copy)
  }

  /** True when the granted mode of another lock conflicts, converting locks included. */
  isBlocked(copy: MasterCopy, mode: LockMode, range: LockRange | undefined): boolean {
    const isWhole = copy.placed && copy.range === undefined
    return this.held.conflict(copy, mode, range, isWhole ? copy.granted : undefined)
  }

  /** True when the lock is the head of its queue. Then every other queued call waits for it already. */
  isInTurn(copy: MasterCopy): boolean {
    if (!copy.placed || copy.queue === 'granted' || this.anyOrderCalls !== undefined) return false
    return this[copy.queue].first === copy
  }

  /** Allocates the `order` of a call inserted at that end of its queue. */
  takePosition(position: 'head' | 'tail'): number {
    if (position === 'tail') {
      this.nextPosition += 1
      return this.nextPosition - 1
    }
    this.headPosition -= 1
    return this.headPosition + 1
  }

  #queueOf(copy: MasterCopy): Queue<MasterCopy> {
    if (copy.queue !== 'granted') return this[copy.queue]
    return copy.range === undefined ? this.granted : this.parts
  }

  #anyOrderCallsOf({ queue }: MasterCopy): IntervalTree<MasterCopy> | undefined {
    if (queue === 'granted') return undefined
    this.anyOrderCalls ??= {}
    this.anyOrderCalls[queue] ??= new IntervalTree()
    return this.anyOrderCalls[queue]
  }
}
