/** The scheduler's table. A *tree* is a root name with all names below it, and has an entry while it has calls. */
import { hashOfRoot } from '@holdfast/lock-engine/internal'
import type { Instant } from '@holdfast/primitives'
import { Fifo, Queue, type Queued } from '@holdfast/primitives/internal'
import type { AskedOfLock, CompletionEvent } from '../contract/session-types.ts'
import type { ResourceName, SessionCall } from '../model/messages.ts'
import type { Pending } from './lanes.ts'
import type { OpenCall } from './ledger.ts'

/** Carries calls to one node: the session's home, or that of a link. */
export interface CallSink {
  /** False during a failover, and while the node has a full window of unread calls. */
  readonly isOpen: boolean
  /** False during a failover. */
  readonly isServing: boolean
  readonly canFailOver: boolean
  send(open: OpenCall, now: Instant): void
  /** Sends a call that is not in the ledger. */
  post(call: SessionCall): void
  flush(now: Instant): void
  /** Ends a call that was never sent. */
  complete(completion: CompletionEvent, now: Instant): void
}

/** What the scheduler needs from a link, or from a home that may get links. */
interface LinkHooks {
  /** Calls `onEnd` when the master of that tree has all that the sender has sent, or the session has ended. */
  flush(root: ResourceName, onEnd: () => void, now: Instant): void
  beforeChildCall(open: OpenCall, now: Instant): void
  /** A call has ended after a wait at its master. */
  onWaited(root: ResourceName, now: Instant): void
}

/** A home or a link, as the scheduler sees it. */
export class Sender {
  readonly sink: CallSink
  /** The order of the calls that were made while the sink was closed, across all trees (C4). */
  readonly arrivals: Fifo<WaitingCall> = new Fifo()
  /** The trees whose first call waits only for the sink. */
  readonly stalled: Set<Tree> = new Set()
  /** The unanswered calls that leave a lockspace. */
  readonly leaves: Map<OpenCall, string> = new Map()
  hooks: LinkHooks | undefined
  /** False until there is a link, so that a program without any counts nothing for U1. */
  isShared = false
  /** The sender that has this one's locks and calls: the home, once the link has ended. */
  current: Sender = this

  constructor(sink: CallSink) {
    this.sink = sink
  }

  mergeInto(home: Sender): void {
    this.current = home
    for (let next = this.arrivals.take(); next; next = this.arrivals.take())
      home.arrivals.push(next)
    for (const tree of this.stalled) home.stalled.add(tree)
    this.stalled.clear()
  }
}

export class WaitingCall implements Pending, Queued<Waiter> {
  before: Waiter | undefined
  behind: Waiter | undefined
  /** What it waits for besides its tree. */
  awaits: 'admission' | 'sink' | undefined
  readonly open: OpenCall
  readonly #sender: Sender
  readonly #since: Instant

  constructor(sender: Sender, open: OpenCall, now: Instant) {
    this.#sender = sender
    this.open = open
    this.#since = Math.ceil(now)
  }

  get sender(): Sender {
    return this.#sender.current
  }

  /** The call is admitted. Its node gets the time that is left. */
  begin(now: Instant): void {
    const asked = this.open.asked as AskedOfLock
    const { call } = asked
    if (call.kind === 'request' && call.timeoutMs && call.timeoutMs > 1 && now > this.#since) {
      const timeoutMs = Math.max(1, Math.round(call.timeoutMs + this.#since - now))
      this.open.asked = { ...asked, call: { ...call, timeoutMs } }
    }
    this.awaits = 'sink'
    this.sender.arrivals.push(this)
    this.sender.sink.flush(now)
  }
}

/** Waits until the earlier calls are settled. For those of `sender` it is enough that they are sent. */
interface Barrier extends Queued<Waiter> {
  readonly sender: Sender | undefined
  readonly open?: undefined
  readonly awaits?: undefined
  pass(): void
}

export type Waiter = WaitingCall | Barrier

/** Nearly each call has a tree of its own, which is why it is so small. */
export class Tree {
  declare readonly root: ResourceName
  declare readonly hash: number
  /** The next tree of its bucket. */
  declare next: Tree | undefined
  /** How many calls were sent, but neither answered nor queued at the master. All are of `sender`. */
  declare unsettled: number
  declare sender: Sender | undefined
  /** Absent while no call waits. */
  declare waiters: Queue<Waiter> | undefined

  constructor(root: ResourceName, hash = 0, next?: Tree) {
    this.root = root
    this.hash = hash
    this.next = next
    this.unsettled = 0
    this.sender = undefined
    this.waiters = undefined
  }

  /** Adds a waiter before that one, or else at the end. Returns how many there are. */
  add(waiter: Waiter, before?: Waiter): number {
    this.waiters ??= new Queue()
    if (before === undefined) this.waiters.addLast(waiter)
    else this.waiters.addBefore(waiter, before)
    return this.waiters.size
  }
}

const BUCKETS_MIN = 1_024
/** The table stops growing here, because it moves all its trees in one step. */
const BUCKETS_MAX = 262_144

/** A hash table with chaining. A `Map` would intern each name, which is slow for one that is used only once. */
export class Trees {
  #buckets: (Tree | undefined)[] = []
  #size = 0

  find(root: ResourceName, creates: true): Tree
  find(root: ResourceName, creates?: boolean): Tree | undefined
  find(root: ResourceName, creates = false): Tree | undefined {
    if (this.#size === 0 && !creates) return undefined
    const { length } = this.#buckets
    if (creates && this.#size >= length && length < BUCKETS_MAX)
      this.#resize(Math.max(BUCKETS_MIN, 4 * length))
    const hash = hashOfRoot(root) >>> 2
    const at = hash & (this.#buckets.length - 1)
    for (let tree = this.#buckets[at]; tree !== undefined; tree = tree.next)
      if (tree.root.name === root.name && tree.root.space === root.space) return tree
    if (!creates) return undefined
    this.#buckets[at] = new Tree(root, hash, this.#buckets[at])
    this.#size += 1
    return this.#buckets[at]
  }

  /** Does nothing for a tree that is not in the table. */
  delete(tree: Tree): void {
    const at = tree.hash & (this.#buckets.length - 1)
    let before = this.#buckets[at]
    if (before === tree) this.#buckets[at] = tree.next
    else {
      while (before !== undefined && before.next !== tree) before = before.next
      if (before === undefined) return
      before.next = tree.next
    }
    this.#size -= 1
    if (this.#size === 0 && this.#buckets.length > BUCKETS_MIN) this.#buckets = []
  }

  /** The trees of one lockspace, or of all. */
  in(space: string | undefined): readonly Tree[] {
    const trees: Tree[] = []
    for (const first of this.#buckets)
      for (let tree = first; tree !== undefined; tree = tree.next)
        if ((space ?? tree.root.space) === tree.root.space) trees.push(tree)
    return trees
  }

  #resize(length: number): void {
    const trees = this.in(undefined)
    this.#buckets = new Array<Tree | undefined>(length).fill(undefined)
    for (const tree of trees) {
      tree.next = this.#buckets[tree.hash & (length - 1)]
      this.#buckets[tree.hash & (length - 1)] = tree
    }
  }
}
