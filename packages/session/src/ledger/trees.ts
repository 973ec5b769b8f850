/** The scheduler's table. A *tree* is a root name with all names below it, and has an entry while it has calls. */
import { BusyMap, Queue, type Queued } from '@holdfast/primitives/internal'
import type { ResourceName } from '../model/messages.ts'

export class Tree<Sender, Waiter extends Queued<Waiter>> {
  readonly root: ResourceName
  readonly waiting: Queue<Waiter> = new Queue()
  /** How many calls were sent, but neither answered nor queued at the master. All are of `sender`. */
  unsettled = 0
  sender: Sender | undefined

  constructor(root: ResourceName) {
    this.root = root
  }
}

/** Beyond this many lockspaces, the entries of those without calls are dropped. */
const SPACES_MAX = 64
/** About so many trees come and go during a burst. */
const BUSY_TREES = 16_384

export class Trees<Sender, Waiter extends Queued<Waiter>> {
  readonly #spaces = new Map<string, BusyMap<string, Tree<Sender, Waiter>>>()

  find({ space, name }: ResourceName): Tree<Sender, Waiter> | undefined {
    return this.#spaces.get(space)?.get(name)
  }

  ensure(root: ResourceName): Tree<Sender, Waiter> {
    const names = this.#spaces.get(root.space) ?? this.#addSpace(root.space)
    const known = names.get(root.name)
    if (known !== undefined) return known
    const tree = new Tree<Sender, Waiter>(root)
    names.set(root.name, tree)
    return tree
  }

  delete({ space, name }: ResourceName): void {
    this.#spaces.get(space)?.delete(name)
  }

  /** The trees of one lockspace, or of all. */
  *in(space: string | undefined): Iterable<Tree<Sender, Waiter>> {
    for (const [name, trees] of this.#spaces) if ((space ?? name) === name) yield* trees.values()
  }

  #addSpace(space: string): BusyMap<string, Tree<Sender, Waiter>> {
    if (this.#spaces.size % SPACES_MAX === SPACES_MAX - 1)
      for (const [old, { size }] of this.#spaces) if (size === 0) this.#spaces.delete(old)
    const names = new BusyMap<string, Tree<Sender, Waiter>>(BUSY_TREES)
    this.#spaces.set(space, names)
    return names
  }
}
