/**
 * The queue of unsent calls. All wait in order during a failover, or under backpressure from the node.
 *
 * A call that may not be sent yet (`send-rules.ts`) is set aside, with all later calls on the same tree. So
 * calls on one name keep their order, and an unresponsive master causes no head-of-line blocking for other
 * names.
 *
 * A request is also set aside until a `leave-space` of its lockspace is answered. Otherwise a failover would
 * replay that call to the next node, which would free the later lock (C5).
 */
import type { Instant } from '@holdfast/primitives'
import { Fifo } from '@holdfast/primitives/internal'
import type { CompletionEvent } from '../contract/session-types.ts'
import type { LockCall } from '../model/messages.ts'
import type { OpenCall } from './ledger.ts'
import { turnOf } from './send-rules.ts'
import { isFirstCall, parentOf, type SessionLock } from './session-lock.ts'

/** Carries calls to the node. */
export interface CallSink {
  readonly isOpen: boolean
  readonly canMove: boolean
  send(open: OpenCall, now: Instant): void
  /** Ends a call that was never sent. */
  complete(completion: CompletionEvent, now: Instant): void
}

export class Outgoing {
  readonly #sink: CallSink
  readonly #waiting = new Fifo<OpenCall>()
  /** By the name of the tree. */
  readonly #aside = new Map<string, Fifo<OpenCall>>()
  /** The trees whose first call may have its turn. */
  readonly #due = new Set<string>()

  /** The calls that leave a lockspace, and had no answer at the last flush. */
  readonly #leaves = new Map<OpenCall, string>()

  constructor(sink: CallSink) {
    this.#sink = sink
  }

  get length(): number {
    return this.#waiting.length
  }

  put(open: OpenCall, now: Instant): void {
    const isTaken = this.#waiting.length === 0 && this.#sink.isOpen && this.#take(open, now)
    if (!isTaken) this.#waiting.push(open)
  }

  onSettled(lock: SessionLock): void {
    if (this.#aside.size > 0) this.#due.add(treeOf(lock))
  }

  /** Sends what may be sent. Call this after each input. */
  flush(now: Instant): void {
    if (this.#leaves.size > 0) this.#forgetLeaves()
    if (this.#due.size > 0) for (const tree of this.#due) this.#flushTree(tree, now)
    while (this.#waiting.first !== undefined && this.#sink.isOpen) {
      if (!this.#take(this.#waiting.first, now)) return
      this.#waiting.drop(1)
    }
  }

  #forgetLeaves(): void {
    for (const leave of this.#leaves.keys()) {
      if (leave.state !== 'ended') continue
      this.#leaves.delete(leave)
      for (const tree of this.#aside.keys()) this.#due.add(tree)
    }
  }

  #isBehindLeave({ asked, lock }: OpenCall): boolean {
    if (this.#leaves.size === 0 || lock === undefined || !isFirstCall(asked.call)) return false
    return [...this.#leaves.values()].includes(lock.resource.space)
  }

  #flushTree(tree: string, now: Instant): void {
    const calls = this.#aside.get(tree)
    while (calls?.first !== undefined) {
      if (!this.#sink.isOpen) return
      if (!this.#takeInTurn(calls.first, now)) break
      calls.drop(1)
    }
    if (calls?.length === 0) this.#aside.delete(tree)
    this.#due.delete(tree)
  }

  /** Returns false for a `leave-space` that must wait for the set-aside calls of its lockspace. */
  #take(open: OpenCall, now: Instant): boolean {
    const { lock, asked } = open
    if (asked.call.kind === 'leave-space' && this.#hasAsideIn(asked.call.space)) return false
    const earlier = lock && this.#aside.size > 0 ? this.#aside.get(treeOf(lock)) : undefined
    if (earlier === undefined && this.#takeInTurn(open, now)) return true
    const calls = earlier ?? new Fifo()
    calls.push(open)
    if (lock !== undefined) this.#aside.set(treeOf(lock), calls)
    return true
  }

  #hasAsideIn(space: string): boolean {
    return [...this.#aside.values()].some(({ first }) => first?.lock?.resource.space === space)
  }

  /** Returns false when the call may not be sent yet. */
  #takeInTurn(open: OpenCall, now: Instant): boolean {
    const { lock, asked, state } = open
    if (state !== 'unsent') return true
    const turn = lock ? turnOf(asked.call as LockCall, lock, this.#sink.canMove) : 'now'
    if (turn === 'later' || this.#isBehindLeave(open)) return false
    if (asked.call.kind === 'leave-space' && this.#sink.canMove)
      this.#leaves.set(open, asked.call.space)
    if (turn === 'now') this.#sink.send(open, now)
    else this.#sink.complete(turn, now)
    return true
  }

  /**
   * Returns all unsent calls, ignoring the send rules. Call this when the session ends, and so will replay
   * none of them.
   */
  takeAll(): readonly OpenCall[] {
    const all = [...this.#aside.values(), this.#waiting].flatMap((one) => one.slice(0, one.length))
    return all.filter(({ state }) => state === 'unsent')
  }
}

function treeOf(lock: SessionLock): string {
  const parent = parentOf(lock)
  return parent === undefined ? `${lock.resource.space}/${lock.resource.name}` : treeOf(parent)
}
