/**
 * The one place where the calls of a program wait. A call waits for capacity in a lane, and for
 * earlier calls in the queue of its tree. So an unresponsive master delays no other name.
 *
 * Invariants, with their proof in `../../docs/failover.md`:
 *
 * - U1: All unsettled calls on one tree use one link, or the home. A call is *settled* once it is answered, or
 *   queued at its master. Otherwise a `tryAcquire` could overtake the program's unlock, and be denied by that lock.
 * - U2: A node may answer a down-conversion before the master has it. So the next call on another link waits for a flush.
 * - C5: A call obeys `send-rules.ts`. A request also waits until a `leave-space` of its lockspace is answered,
 *   because a failover would replay that call, and free the later lock.
 */
import { keyOf } from '@holdfast/lock-engine/internal'
import type { Instant, Millis } from '@holdfast/primitives'
import { invariant } from '@holdfast/primitives/internal'
import type { LockCall, ResourceName } from '../model/messages.ts'
import { type Lane, Lanes, type Pending } from './lanes.ts'
import type { OpenCall } from './ledger.ts'
import { turnOf } from './send-rules.ts'
import { isFirstCall, rootOf } from './session-lock.ts'
import { type Sender, Tree, Trees, type Waiter, WaitingCall } from './trees.ts'

type Converted = Map<string, Sender>

/** A node that does not pass a conversion on for this long is evicted. */
const CONVERSION_MS: Millis = 30_000
const WAITING_MAX = 2_048

export class Scheduler {
  readonly lanes: Lanes = new Lanes()
  /** The number of the request that the driver makes after its admission. Any other one still needs that. */
  admitted: number | undefined
  /** How many calls may still begin in this turn of the event loop. */
  #budget = Infinity
  #refillAt = 0
  readonly #isCrowded: (() => boolean) | undefined
  /** Backpressure: a tree on which so many calls wait that the program should request no new locks. */
  #crowded: Tree | undefined
  readonly #trees = new Trees()
  /** The trees whose first waiter may have its turn. */
  readonly #due = new Set<Tree>()
  /** The sender of the last conversion on each tree. The newer table replaces the older one from time to time. */
  #converted: readonly [Converted, Converted] = [new Map(), new Map()]
  /** When the newer table was begun. Absent before the first conversion. */
  #convertedSince: Instant | undefined
  #isShared = false
  #now: Instant = 0

  /** Without `isCrowded` the lanes stay empty, and backpressure is left to the caller. */
  constructor(isCrowded?: () => boolean) {
    this.#isCrowded = isCrowded
  }

  /** Applies U1 to the sender from now on, and to these calls that it has sent. */
  share(sender: Sender, sent: readonly OpenCall[]): void {
    if (sender.isShared) return
    sender.isShared = true
    this.#isShared = true
    for (const open of sent)
      if (open.lock && open.state === 'sent')
        this.#occupy(this.#trees.find(rootOf(open.lock), true), sender, open)
  }

  /** A turn of the event loop starts, in which so many calls may begin. */
  onTurn(budget: number): void {
    this.#budget = budget
    this.#refillAt = budget / 2
  }

  /**
   * A call begins. Returns true when the driver must schedule the next `onTurn`. That is only halfway through the
   * budget, so steady work neither pays for it nor waits.
   */
  onBegin(weight: number): boolean {
    this.#budget -= weight
    return this.#budget <= this.#refillAt && this.#budget + weight > this.#refillAt
  }

  /** True when a call that would enter this lane has nothing to wait for. */
  mayBegin(lane: Lane, hasSession: boolean): boolean {
    const { lanes } = this
    if (this.#budget <= 0) return false
    if (lane === 'throttled' || lane === 'ending') return lanes.of[lane].size === 0
    const isBehind = lanes.size > 0 && (lanes.needsSession || lanes.of.bound.size > 0) // U3
    return (lane === 'bound' || (lane === 'new' && hasSession)) && !isBehind && this.#hasRoom()
  }

  /** The next call of the lanes, if it may begin now. */
  admit(hasSession: boolean): Pending | undefined {
    return this.#budget > 0 ? this.lanes.take(hasSession, this.#hasRoom()) : undefined
  }

  #hasRoom(): boolean {
    // Only further admissions can empty a tree whose first call awaits its own.
    const isJammed =
      this.#crowded !== undefined && this.#crowded.waiters?.first?.awaits !== 'admission'
    return this.#isCrowded === undefined || !(isJammed || this.#isCrowded())
  }

  put(sender: Sender, open: OpenCall, now: Instant): void {
    const { call } = open.asked
    const root = open.lock && rootOf(open.lock)
    const tree = root && this.#trees.find(root, sender.isShared)
    if (call.kind === 'leave-space') this.#admitBuiltCalls(now)
    const isNew = call.call !== this.admitted && open.lock?.state === 'asked' && isFirstCall(call)
    const isNext = sender.arrivals.length === 0 && sender.sink.isOpen
    if (isNew && !this.mayBegin('bound', true)) this.#wait(sender, open, 'admission', now)
    else if (!isNext || tree?.waiters || !this.#trySend(sender, open, tree, now))
      this.#wait(sender, open, isNext && root ? undefined : 'sink', now)
    // The call may wait for a flush, which has still to be sent.
    if (this.#due.size > 0) this.runDue(now)
  }

  #wait(sender: Sender, open: OpenCall, awaits: WaitingCall['awaits'], now: Instant): void {
    const waiter = new WaitingCall(sender, open, now)
    waiter.awaits = awaits
    if (awaits === 'admission') this.lanes.add(waiter, 'bound')
    if (awaits === 'sink') sender.arrivals.push(waiter)
    if (open.lock === undefined) return
    const tree = this.#trees.find(rootOf(open.lock), true)
    const isOlder = open.asked.call.call === this.admitted && this.lanes.of.bound.size > 0
    const younger = isOlder ? tree.waiters?.find((one) => one.awaits === 'admission') : undefined // U3
    if (tree.add(waiter, younger) >= WAITING_MAX) this.#crowded = tree
    if (younger) this.#advance(tree, now)
  }

  /** A leave waits for these calls, and may itself use up the room that they wait for. */
  #admitBuiltCalls(now: Instant): void {
    for (const noted of this.lanes.of.bound) {
      if (!(noted.call instanceof WaitingCall)) continue
      this.lanes.remove(noted)
      noted.call.begin(now)
    }
  }

  /** For a call of the machine itself. Waiting calls may depend on it, so it goes before them. */
  putFirst(sender: Sender, open: OpenCall): void {
    const tree = new Tree({ space: '', name: '' })
    tree.add(new WaitingCall(sender, open, this.#now))
    this.#due.add(tree)
  }

  /** Call this when a call has been answered or queued. `was` is its state before. */
  onSettled(sender: Sender, open: OpenCall, was: OpenCall['state']): void {
    if (open.lock === undefined) {
      const space = sender.leaves.get(open)
      if (sender.leaves.delete(open)) for (const tree of this.#trees.in(space)) this.#due.add(tree)
      return
    }
    const occupied = open.tree as Tree | undefined
    const root = occupied?.root ?? rootOf(open.lock)
    const hooks = open.state === 'ended' ? sender.hooks : undefined
    if (was === 'queued') hooks?.onWaited(root, this.#now)
    else if (hooks && was === 'sent' && open.asked.call.kind === 'convert')
      this.#noteConversion(root, sender)
    open.tree = undefined
    const tree = occupied ?? this.#trees.find(root)
    if (tree !== undefined) this.#release(tree, Number(occupied !== undefined))
  }

  /** Sends what may be sent. Call this after each input of that sender. */
  run(sender: Sender, now: Instant): void {
    const { arrivals, stalled, sink } = sender
    this.#now = now
    if (stalled.size > 0) this.#runStalled(sender, now)
    if (this.#due.size > 0) this.runDue(now)
    for (let next = arrivals.first; next !== undefined && sink.isOpen; next = arrivals.first) {
      const { open } = next
      if (open.lock === undefined && !this.#trySend(sender, open, undefined, now)) return
      arrivals.drop(1)
      next.awaits = undefined
      const tree = open.lock && this.#trees.find(rootOf(open.lock))
      if (tree !== undefined) this.#advance(tree, now)
      this.runDue(now)
    }
  }

  #runStalled({ stalled, sink }: Sender, now: Instant): void {
    for (const tree of stalled) {
      if (!sink.isOpen) return
      stalled.delete(tree)
      this.#advance(tree, now)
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
    const { waiters } = tree
    if (waiters === undefined) return
    for (let next = waiters.first; next !== undefined; next = waiters.first) {
      if (!this.#tryWaiter(next, tree, now)) return
      waiters.remove(next)
      if (tree === this.#crowded && waiters.size < WAITING_MAX) this.#crowded = undefined
    }
    tree.waiters = undefined
    this.#release(tree, 0)
  }

  #tryWaiter(waiter: Waiter, tree: Tree, now: Instant): boolean {
    if (waiter.open === undefined) {
      if (isTaken(tree, waiter.sender)) return false
      waiter.pass()
      return true
    }
    const { sender, open, awaits } = waiter
    if (open.state === 'ended') return true
    if (awaits !== undefined) return false
    if (sender.sink.isOpen) return this.#trySend(sender, open, open.lock && tree, now)
    sender.stalled.add(tree)
    return false
  }

  /** Returns false when the call has to wait. */
  #trySend(sender: Sender, open: OpenCall, tree: Tree | undefined, now: Instant): boolean {
    const { lock, asked } = open
    if (lock === undefined) return open.state === 'ended' || this.#trySendPlain(sender, open, now)
    const shared = sender.isShared ? tree : undefined
    const mayWait = shared && (shared.unsettled > 0 || this.#convertedSince !== undefined)
    if (mayWait && this.#waitsForOthers(shared, sender, now)) return false
    const turn = turnOf(asked.call as LockCall, lock, sender.sink.canFailOver)
    if (turn === 'later' || (sender.leaves.size > 0 && isBehindLeave(sender, open))) return false
    if (turn !== 'now') {
      sender.sink.complete(turn, now)
      return true
    }
    if (shared) this.#occupy(shared, sender, open)
    if (lock.links?.parent) sender.hooks?.beforeChildCall(open, now)
    sender.sink.send(open, now)
    return true
  }

  /** A `leave-space` waits until the session's earlier calls in its lockspace are sent. */
  #trySendPlain(sender: Sender, open: OpenCall, now: Instant): boolean {
    const { call } = open.asked
    if (call.kind === 'leave-space') {
      const isEarlier = (one: Waiter): boolean =>
        one.sender === sender && one.open !== undefined && !one.awaits
      for (const tree of this.#trees.in(call.space)) if (tree.waiters?.find(isEarlier)) return false
      if (sender.sink.canFailOver) sender.leaves.set(open, call.space)
    }
    sender.sink.send(open, now)
    return true
  }

  #waitsForOthers(tree: Tree, sender: Sender, now: Instant): boolean {
    if (tree.unsettled > 0) return isTaken(tree, sender) // U1
    const [newer, older] = this.#converted
    if (newer.size + older.size === 0) return false
    const key = keyOf(tree.root)
    const converter = (newer.get(key) ?? older.get(key) ?? sender).current
    if (converter === sender) return false
    newer.delete(key)
    older.delete(key)
    this.#occupy(tree, converter)
    // The flush of an ended session ends at once, before the call is in its tree. That must not delete the tree.
    tree.unsettled += 1
    converter.hooks?.flush(tree.root, () => this.#release(tree, 1), now) // U2
    tree.unsettled -= 1
    return tree.unsettled > 0
  }

  #noteConversion(root: ResourceName, sender: Sender): void {
    if (this.#now - (this.#convertedSince ?? -Infinity) >= CONVERSION_MS) {
      this.#converted = [new Map(), this.#converted[0]]
      this.#convertedSince = this.#now
    }
    this.#converted[0].set(keyOf(root), sender)
  }

  #occupy(tree: Tree, sender: Sender, open?: OpenCall): void {
    if (tree.unsettled > 0) invariant(!isTaken(tree, sender), 'U1: one link at a time on a tree')
    if (open !== undefined) open.tree = tree
    tree.sender = sender
    tree.unsettled += 1
  }

  #release(tree: Tree, settled: number): void {
    tree.unsettled -= settled
    invariant(tree.unsettled >= 0, 'each call settles once')
    if (tree.waiters !== undefined) this.#due.add(tree)
    else if (tree.unsettled === 0) this.#trees.delete(tree)
  }

  /**
   * Puts a `Barrier` behind the calls on a tree, in a lockspace, or everywhere. Without links it passes at once,
   * because one connection keeps the order. `onPassed` must give the machine no input.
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
      if (tree === undefined || (!isTaken(tree, sender) && !tree.waiters)) continue
      left += 1
      tree.add({ sender, pass, before: undefined, behind: undefined })
    }
    pass()
  }
}

function isTaken(tree: Tree, sender: Sender | undefined): boolean {
  return tree.unsettled > 0 && tree.sender?.current !== sender
}

function isBehindLeave({ leaves }: Sender, { asked: { call } }: OpenCall): boolean {
  return isFirstCall(call) && [...leaves.values()].includes(call.resource.space)
}
