import type { NodeId } from '@holdfast/primitives'
import { lockKey } from '../model/lock-id.ts'
import type { HolderMessage } from '../protocol/lock-messages.ts'
import type { Tree } from './resource.ts'

interface EarlyMessage {
  readonly from: NodeId
  readonly message: HolderMessage
}

/** Buffers messages for trees that are still being recovered, in arrival order. */
export class EarlyMessages {
  readonly #byTree = new Map<Tree, EarlyMessage[]>()
  /** The trees of locks whose requests wait here. */
  readonly #trees = new Map<string, Tree>()

  add(tree: Tree, early: EarlyMessage): void {
    const messages = this.#byTree.get(tree) ?? []
    messages.push(early)
    this.#byTree.set(tree, messages)
    if (early.message.kind === 'request') this.#trees.set(keyOf(early), tree)
  }

  /** The tree for which the request of a lock waits. Later messages about the lock wait behind it. */
  treeOf(holder: NodeId, lock: number): Tree | undefined {
    return this.#trees.get(lockKey({ holder, lock }))
  }

  take(tree: Tree): readonly EarlyMessage[] {
    const messages = this.#byTree.get(tree) ?? []
    this.#byTree.delete(tree)
    for (const early of messages) this.#trees.delete(keyOf(early))
    return messages
  }
}

function keyOf({ from, message }: EarlyMessage): string {
  return lockKey({ holder: from, lock: message.lock })
}
