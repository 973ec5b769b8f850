/**
 * Decides when each call is sent, for all sessions of a program. A call that may not go yet waits in the queue of
 * its tree, ahead of all later calls on that tree. So an unresponsive master delays no other name.
 *
 * Invariants, with their proof in `../../docs/moves.md`:
 *
 * - U1: All unsettled calls on one tree belong to one session. A call is *settled* once it is answered, or
 *   queued at its master. Otherwise a `tryAcquire` could overtake the program's unlock, and be denied by that lock.
 * - U2: A node may answer a down-conversion before the master has it. So another session's next call waits for a flush.
 * - U4: While a lockspace is paused, no session sends a later call on its locks.
 * - C5: A call obeys `send-rules.ts`. A request also waits until a `leave-space` of its lockspace is answered,
 *   because a failover would replay that call, and free the later lock.
 */
import { keyOf } from '@holdfast/lock-engine/internal'
import type { Instant, Millis } from '@holdfast/primitives'
import { Fifo, invariant, type Queued } from '@holdfast/primitives/internal'
import type { CompletionEvent } from '../contract/session-types.ts'
import type { LockCall, ResourceName } from '../model/messages.ts'
import type { OpenCall } from './ledger.ts'
import { turnOf } from './send-rules.ts'
import { isFirstCall, rootOf } from './session-lock.ts'
import { Tree as TreeOf, Trees } from './trees.ts'

/** Carries a session's calls to its node. */
export interface CallSink {
  /** False during a failover, and while the node has a full window of unread calls. */
  readonly isOpen: boolean
  readonly canMove: boolean
  send(open: OpenCall, now: Instant): void
  /** Ends a call that was never sent. */
  complete(completion: CompletionEvent, now: Instant): void
}

/** What the scheduler needs from a branch, or from a session that may get branches. */
export interface BranchHooks {
  /** Calls `onEnd` when the master of that tree has all that the session has sent, or the session has ended. */
  flush(root: ResourceName, onEnd: () => void): void
  beforeChildCall(open: OpenCall, now: Instant): void
  /** A call has ended after a wait at its master. */
  onWaited(root: ResourceName, now: Instant): void
}

/** A session, as the scheduler sees it. */
export class Sender {
  readonly sink: CallSink
  /** The order of the calls that were made while the sink was closed, across all trees (C4). */
  readonly arrivals: Fifo<WaitingCall> = new Fifo()
  /** The trees whose first call waits only for the sink. */
  readonly stalled: Set<Tree> = new Set()
  /** The unanswered calls that leave a lockspace. */
  readonly leaves: Map<OpenCall, string> = new Map()
  hooks: BranchHooks | undefined
  /** False until there is a branch, so that a program without any counts nothing for U1. */
  isShared = false

  constructor(sink: CallSink) {
    this.sink = sink
  }
}

interface WaitingCall extends Queued<Waiter> {
  readonly sender: Sender
  readonly open: OpenCall
  isInArrivals: boolean
}

/** Waits until the earlier calls are settled. For those of `sender` it is enough that they are sent. */
interface Barrier extends Queued<Waiter> {
  readonly sender: Sender | undefined
  readonly open?: undefined
  pass(): void
}

type Waiter = WaitingCall | Barrier
type Tree = TreeOf<Sender, Waiter>
type Converted = Map<string, Sender>

/** A node that does not pass a conversion on for this long is evicted. */
const CONVERSION_MS: Millis = 30_000
const WAITING_MAX = 2_048

export class Scheduler {
  /** Backpressure: a tree on which so many calls wait that the program should request no new locks. */
  crowded: Tree | undefined
  readonly #trees = new Trees<Sender, Waiter>()
  /** The trees whose first waiter may have its turn. */
  readonly #due = new Set<Tree>()
  readonly #paused = new Set<string>()
  /** The session of the last conversion on each tree. The newer table replaces the older one from time to time. */
  #converted: readonly [Converted, Converted] = [new Map(), new Map()]
  #convertedSince: Instant = 0
  #isShared = false
  #now: Instant = 0

  /** Applies U1 to the session from now on, and to these calls that it has sent. */
  share(sender: Sender, sent: readonly OpenCall[]): void {
    if (sender.isShared) return
    sender.isShared = true
    this.#isShared = true
    for (const { lock, state } of sent)
      if (lock && state === 'sent') this.#occupy(this.#trees.ensure(rootOf(lock)), sender)
  }

  put(sender: Sender, open: OpenCall, now: Instant): void {
    const root = open.lock && rootOf(open.lock)
    const tree = root && (sender.isShared ? this.#trees.ensure(root) : this.#trees.find(root))
    if (root && this.#paused.size > 0) open.isPaused = this.#paused.has(root.space) // U4
    const isNext = sender.arrivals.length === 0 && sender.sink.isOpen
    if (isNext && !tree?.waiting.first && this.#trySend(sender, open, tree, now)) return
    const isInArrivals = !isNext || root === undefined
    const waiter = { sender, open, isInArrivals, before: undefined, behind: undefined }
    if (root) this.#trees.ensure(root).waiting.addLast(waiter)
    if (tree && tree.waiting.size >= WAITING_MAX) this.crowded = tree
    if (isInArrivals) sender.arrivals.push(waiter)
  }

  /** For a call of the machine itself. Waiting calls may depend on it, so it goes before them. */
  putFirst(sender: Sender, open: OpenCall): void {
    const root = open.lock && rootOf(open.lock)
    const tree: Tree = root ? this.#trees.ensure(root) : new TreeOf({ space: '', name: '' })
    const waiter = { sender, open, isInArrivals: false, before: undefined, behind: undefined }
    tree.waiting.addFirst(waiter)
    this.#due.add(tree)
  }

  /** Call this when a call has been answered or queued. `was` is its state before. */
  onSettled(sender: Sender, open: OpenCall, was: OpenCall['state']): void {
    if (open.lock === undefined) {
      const space = sender.leaves.get(open)
      if (sender.leaves.delete(open)) for (const tree of this.#trees.in(space)) this.#due.add(tree)
      return
    }
    const root = rootOf(open.lock)
    if (open.state === 'ended' && sender.hooks !== undefined) {
      if (was === 'queued') sender.hooks.onWaited(root, this.#now)
      else if (was === 'sent' && open.asked.call.kind === 'convert')
        this.#noteConversion(root, sender)
    }
    const tree = this.#trees.find(root)
    if (tree !== undefined) this.#release(tree, Number(sender.isShared && was === 'sent'))
  }

  /** Sends what may be sent. Call this after each input of that session. */
  run(sender: Sender, now: Instant): void {
    const { arrivals, stalled, sink } = sender
    this.#now = now
    if (stalled.size > 0 && sink.isOpen) {
      for (const tree of stalled) this.#due.add(tree)
      stalled.clear()
    }
    if (this.#due.size > 0) this.runDue(now)
    for (let next = arrivals.first; next !== undefined && sink.isOpen; next = arrivals.first) {
      const { open } = next
      if (open.lock === undefined && !this.#trySend(sender, open, undefined, now)) return
      arrivals.drop(1)
      next.isInArrivals = false
      const tree = open.lock && this.#trees.find(rootOf(open.lock))
      if (tree !== undefined) this.#advance(tree, now)
      this.runDue(now)
    }
  }

  /** Call this after the end of a session, which may have been the last one. */
  runDue(now: Instant): void {
    for (const tree of this.#due) {
      this.#due.delete(tree)
      this.#advance(tree, now)
    }
  }

  #advance(tree: Tree, now: Instant): void {
    const { waiting } = tree
    if (waiting.size === 0) return
    for (let next = waiting.first; next !== undefined; next = waiting.first) {
      if (!this.#tryWaiter(next, tree, now)) return
      waiting.remove(next)
      if (tree === this.crowded && waiting.size < WAITING_MAX) this.crowded = undefined
    }
    this.#release(tree, 0)
  }

  #tryWaiter(waiter: Waiter, tree: Tree, now: Instant): boolean {
    if (waiter.open === undefined) {
      if (isTaken(tree, waiter.sender)) return false
      waiter.pass()
      return true
    }
    const { sender, open, isInArrivals } = waiter
    if (open.state === 'ended') return true
    if (isInArrivals) return false
    if (sender.sink.isOpen) return this.#trySend(sender, open, open.lock && tree, now)
    sender.stalled.add(tree)
    return false
  }

  /** Returns false when the call has to wait. */
  #trySend(sender: Sender, open: OpenCall, tree: Tree | undefined, now: Instant): boolean {
    const { lock, asked } = open
    if (lock === undefined) return open.state === 'ended' || this.#trySendPlain(sender, open, now)
    const shared = sender.isShared ? tree : undefined
    if (open.isPaused || (shared && this.#waitsForOthers(shared, sender))) return false
    const turn = turnOf(asked.call as LockCall, lock, sender.sink.canMove)
    if (turn === 'later' || (sender.leaves.size > 0 && isBehindLeave(sender, open))) return false
    if (turn !== 'now') {
      sender.sink.complete(turn, now)
      return true
    }
    if (shared) this.#occupy(shared, sender)
    if (lock.links?.parent) sender.hooks?.beforeChildCall(open, now)
    sender.sink.send(open, now)
    return true
  }

  /** A `leave-space` waits until the session's earlier calls in its lockspace are sent. */
  #trySendPlain(sender: Sender, open: OpenCall, now: Instant): boolean {
    const { call } = open.asked
    if (call.kind === 'leave-space') {
      const isEarlier = (one: Waiter): boolean =>
        one.sender === sender && one.open !== undefined && !one.isInArrivals && !one.open.isPaused
      for (const { waiting } of this.#trees.in(call.space))
        if (waiting.find(isEarlier)) return false
      if (sender.sink.canMove) sender.leaves.set(open, call.space)
    }
    sender.sink.send(open, now)
    return true
  }

  #waitsForOthers(tree: Tree, sender: Sender): boolean {
    if (isTaken(tree, sender)) return true // U1
    const [newer, older] = this.#converted
    if (newer.size + older.size === 0 || tree.unsettled > 0) return false
    const key = keyOf(tree.root)
    const converter = newer.get(key) ?? older.get(key) ?? sender
    if (converter === sender) return false
    newer.delete(key)
    older.delete(key)
    this.#occupy(tree, converter)
    converter.hooks?.flush(tree.root, () => this.#release(tree, 1)) // U2
    return true
  }

  #noteConversion(root: ResourceName, sender: Sender): void {
    if (this.#now - this.#convertedSince >= CONVERSION_MS) {
      this.#converted = [new Map(), this.#converted[0]]
      this.#convertedSince = this.#now
    }
    this.#converted[0].set(keyOf(root), sender)
  }

  #occupy(tree: Tree, sender: Sender): void {
    invariant(tree.unsettled === 0 || tree.sender === sender, 'U1: one session at a time on a tree')
    tree.sender = sender
    tree.unsettled += 1
  }

  #release(tree: Tree, settled: number): void {
    tree.unsettled -= settled
    invariant(tree.unsettled >= 0, 'each call settles once')
    if (tree.waiting.size > 0) this.#due.add(tree)
    else if (tree.unsettled === 0) this.#trees.delete(tree.root)
  }

  /**
   * Puts a `Barrier` behind the calls on a tree, in a lockspace, or everywhere. Without branches it passes at once,
   * because one connection keeps the order.
   */
  barrier(
    { space, name, path }: Partial<ResourceName>,
    sender: Sender | undefined,
    onPassed: () => void,
  ): void {
    let left = 1
    const pass = (): void => {
      left -= 1
      if (left === 0) onPassed()
    }
    const trees =
      space && name ? [this.#trees.find({ space, name: path?.[0] ?? name })] : this.#trees.in(space)
    for (const tree of this.#isShared ? trees : []) {
      if (tree === undefined || (!isTaken(tree, sender) && tree.waiting.size === 0)) continue
      left += 1
      tree.waiting.addLast({ sender, pass, before: undefined, behind: undefined })
    }
    pass()
  }

  isPaused(space: string): boolean {
    return this.#paused.has(space)
  }

  pause(space: string): void {
    this.#paused.add(space)
  }

  resume(space: string): void {
    this.#paused.delete(space)
    for (const tree of this.#trees.in(space)) {
      for (const { open } of tree.waiting) if (open) open.isPaused = false
      this.#due.add(tree)
    }
  }
}

function isTaken(tree: Tree, sender: Sender | undefined): boolean {
  return tree.unsettled > 0 && tree.sender !== sender
}

function isBehindLeave({ leaves }: Sender, { asked: { call } }: OpenCall): boolean {
  return isFirstCall(call) && [...leaves.values()].includes(call.resource.space)
}
