/**
 * A lock's position in its program's tree of parent and child locks.
 *
 * Invariant: descendants count as unlocked from the moment a subtree unlock is sent. The server frees a
 * subtree lock by lock and answers only at the end, so another program may be granted a child before that
 * answer arrives.
 */
import { Queue } from '@holdfast/primitives/internal'
import { callFault, type LockCall } from '@holdfast/session/internal'
import { queueMicrotask } from '@holdfast/transport/timers'

export class LockTreeNode {
  /** The session's id for the parent lock. */
  readonly parent: number | undefined
  before: LockTreeNode | undefined
  behind: LockTreeNode | undefined
  #above: LockTreeNode | undefined
  /** A `Set` would keep the locks that have left it until a full collection: see `BusyMap`. */
  #below: Queue<LockTreeNode> | undefined
  readonly #lock: TreeLock
  #unlocksAbove = 0

  constructor(lock: TreeLock, above?: LockTreeNode) {
    this.#lock = lock
    this.#above = above
    if (above === undefined) return
    this.parent = above.#lock.number
    above.#below ??= new Queue()
    above.#below.addLast(this)
  }

  /** True while the unlock of a subtree that has this lock waits for its answer. */
  get isUnlockingAbove(): boolean {
    return this.#unlocksAbove > 0
  }

  get descendants(): readonly TreeLock[] {
    const below = [...(this.#below ?? [])]
    return below.flatMap((treeNode) => [treeNode.#lock, ...treeNode.descendants])
  }

  /** Call this when the lock has ended, or its request has failed. */
  leave(): void {
    if (this.#above !== undefined) this.#above.#below?.remove(this)
    this.#above = undefined
  }

  /**
   * Notifies all descendants that their unlock has begun. Call this just before the session gets the unlock.
   * Pass the answer to the returned function, which forwards it to `settle`.
   */
  beginUnlock<Answer>(settle: (answer: Answer) => void): (answer: Answer) => void {
    const freed = new Set<LockTreeNode>()

    for (const treeNode of this.#addBelow(freed)) treeNode.#lock.abortSignal()
    // An abort listener may have asked for another lock below.
    for (const treeNode of this.#addBelow(freed)) queueMicrotask(() => treeNode.#lock.abortSignal())
    return (answer) => {
      for (const treeNode of freed) treeNode.#unlocksAbove -= 1
      settle(answer)
    }
  }

  /** Adds all descendants to the set, and returns those that are new to it. */
  #addBelow(freed: Set<LockTreeNode>): readonly LockTreeNode[] {
    const all = [...(this.#below ?? [])]
    // The array grows during this loop.
    for (const treeNode of all) for (const one of treeNode.#below ?? []) all.push(one)
    const added = all.filter((treeNode) => !freed.has(treeNode))
    for (const treeNode of added) {
      freed.add(treeNode)
      treeNode.#unlocksAbove += 1
    }
    return added
  }
}

/** True for an unlock that the session or the node will refuse. Such a call must not abort the signals of the locks below. */
export function willBeRefused(call: Extract<LockCall, { readonly kind: 'unlock' }>): boolean {
  return call.value !== undefined || call.invalidate === true || callFault(call) !== undefined
}

/** True for an unlock that is sure to leave its lock held, so that its signal must not abort. */
export function willKeep(
  call: Extract<LockCall, { readonly kind: 'unlock' }>,
  below: readonly { readonly held: boolean }[],
): boolean {
  if (call.subtree !== undefined) return willBeRefused(call)
  return callFault(call) !== undefined || below.some(({ held }) => held)
}

interface TreeLock {
  readonly number: number
  abortSignal(): void
}
