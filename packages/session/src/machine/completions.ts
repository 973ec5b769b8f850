/**
 * Ends the calls on locks when their completions come, and keeps the table of held locks up to date.
 *
 * The node frees a subtree lock by lock, and lists the freed locks only in the completion of that unlock. Meanwhile the node
 * refuses calls on the freed locks. The session holds such a refusal back, so that the program first hears of the unlock.
 *
 * A `leave-space` with `discard` makes the node free locks before the program can hear of that. So the session reports these
 * locks as lost as soon as the program makes that call. The locks stay in the table until the node reports their loss.
 */

import type { LockCall, PlainCall } from '../messages.ts'
import { endsTree, isOfLock, unlockedBy } from './call-ends.ts'
import type { SessionLocks } from './session-locks.ts'
import type { AskedOfLock, CompletionEvent } from './session-words.ts'

type Discard = Extract<PlainCall, { readonly kind: 'leave-space' }>

interface TreeUnlock {
  readonly call: number
  readonly refusals: CompletionEvent[]
}

const LEFT = { reason: 'lockspace-left' } as const

export class Completions {
  readonly #services: SessionLocks
  /** The last pending unlock of each subtree, by the lock at its top. */
  readonly #trees = new Map<number, TreeUnlock>()
  /** The calls that discard the locks of a lockspace. Some of them may have ended. */
  #discards: readonly Discard[] = []

  constructor(services: SessionLocks) {
    this.#services = services
  }

  onCall(call: LockCall | PlainCall): void {
    if (call.kind === 'leave-space' && call.force === 'discard') {
      this.#discards = [...this.#pendingDiscards, call]
      for (const lock of this.#services.held.keys()) this.#tellDiscarded(lock, call)
    }
    if (call.kind !== 'unlock' || !endsTree(call)) return
    const refusals = this.#trees.get(call.lock)?.refusals ?? []
    this.#trees.set(call.lock, { call: call.call, refusals })
  }

  #tellDiscarded(lock: number, { call, space }: Discard): void {
    // The node does not discard a lock that the program has asked for after that call.
    if (lock > call) return
    const listener = this.#services.held.get(lock)
    if (listener?.resource?.space === space)
      this.#services.put({ kind: 'lost', lock, end: LEFT, listener })
  }

  take(completion: CompletionEvent): void {
    const asked = this.#services.pending.get(completion.call)
    if (asked === undefined || !isOfLock(asked)) return
    const { call } = asked

    const above = completion.outcome === 'refused' ? this.#unlockAbove(call.lock) : undefined
    if (above !== undefined) above.refusals.push(completion)
    else this.#end(asked, completion)
  }

  #unlockAbove(lock: number): TreeUnlock | undefined {
    const parent = this.#services.held.get(lock)?.parentNumber
    if (parent === undefined) return undefined
    const tree = this.#trees.get(parent)
    const isPending = tree !== undefined && this.#services.pending.has(tree.call)
    return isPending ? tree : this.#unlockAbove(parent)
  }

  #end(asked: AskedOfLock, completion: CompletionEvent): void {
    const { held, pending, put, lose } = this.#services
    const { call, listener } = asked
    pending.delete(completion.call)
    for (const lock of unlockedBy(call, completion)) this.#onUnlocked(lock)

    if (completion.outcome === 'granted' && !held.has(call.lock)) held.set(call.lock, listener)

    if (completion.outcome === 'lost' && call.kind !== 'cancel' && held.has(call.lock)) {
      lose(call.lock, LEFT)
    }
    put({ kind: 'completed', asked, completion })
    if (endsTree(call)) this.#endRefusals(call)
    else if (this.#discards.length > 0) this.#checkDiscards(call.lock)
  }

  /** The grant of a lock may cross the call that discards it. */
  #checkDiscards(lock: number): void {
    this.#discards = this.#pendingDiscards
    for (const discard of this.#discards) this.#tellDiscarded(lock, discard)
  }

  get #pendingDiscards(): readonly Discard[] {
    return this.#discards.filter(({ call }) => this.#services.pending.has(call))
  }

  #onUnlocked(lock: number): void {
    const { held, put } = this.#services
    const listener = held.get(lock)

    if (held.delete(lock)) put({ kind: 'unlocked', lock, listener })
  }

  #endRefusals({ call, lock }: LockCall): void {
    const tree = this.#trees.get(lock)
    if (tree?.call !== call) return
    this.#trees.delete(lock)
    for (const refusal of tree.refusals) this.take(refusal)
  }
}
