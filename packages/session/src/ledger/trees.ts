/** The scheduler's table. A *tree* is a root name with all names below it, and has an entry while it has calls. */
import type { Instant } from '@holdfast/primitives'
import { BusyMap, Fifo, Queue, type Queued } from '@holdfast/primitives/internal'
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

export class Tree extends Queue<Waiter> {
  readonly root: ResourceName
  /** How many calls were sent, but neither answered nor queued at the master. All are of `sender`. */
  unsettled = 0
  sender: Sender | undefined

  constructor(root: ResourceName) {
    super()
    this.root = root
  }
}

/** Beyond this many lockspaces, the entries of those without calls are dropped. */
const SPACES_MAX = 64
/** About so many trees come and go during a burst. */
const BUSY_TREES = 16_384

export class Trees {
  readonly #spaces = new Map<string, BusyMap<string, Tree>>()

  find({ space, name }: ResourceName): Tree | undefined {
    return this.#spaces.get(space)?.get(name)
  }

  ensure(root: ResourceName): Tree {
    const names = this.#spaces.get(root.space) ?? this.#addSpace(root.space)
    const known = names.get(root.name)
    if (known !== undefined) return known
    const tree = new Tree(root)
    names.set(root.name, tree)
    return tree
  }

  delete({ space, name }: ResourceName): void {
    this.#spaces.get(space)?.delete(name)
  }

  /** The trees of one lockspace, or of all. */
  *in(space: string | undefined): Iterable<Tree> {
    for (const [name, trees] of this.#spaces) if ((space ?? name) === name) yield* trees.values()
  }

  #addSpace(space: string): BusyMap<string, Tree> {
    if (this.#spaces.size % SPACES_MAX === SPACES_MAX - 1)
      for (const [old, { size }] of this.#spaces) if (size === 0) this.#spaces.delete(old)
    const names = new BusyMap<string, Tree>(BUSY_TREES)
    this.#spaces.set(space, names)
    return names
  }
}
