import type { Client, ClientLock } from '../contract.ts'
import { hasLocksBelow } from './behaviour.ts'
import { drawRequest } from './draw-lock-options.ts'
import { Worker } from './worker.ts'

/** The maximum number of locks of one client, across all its trees. */
const LOCKS_MAX = 12

/** Client kind `gardener`: builds trees of locks, converts inner locks, and unlocks whole subtrees. */
export class TreeBuilder extends Worker {
  protected override act(client: Client): void {
    const { random, options } = this.setup
    const locks = [...client.locks.values()].filter(({ unlocking }) => !unlocking)
    const picked = locks.length > 0 ? random.pick(locks) : undefined
    const cut = random.below(20)
    if (picked !== undefined && cut === 0) client.cancel(picked, { subtree: true })
    else if (picked !== undefined && cut === 1) {
      client.unlock(picked, { subtree: random.pick(['with', 'below']) })
    } else if (client.locks.size < LOCKS_MAX && options.locksMax > 0) this.requestLock(client)
  }

  protected override requestLock(client: Client): void {
    const { options, random } = this.setup
    const parents = [...client.locks.values()].filter((lock) => this.#mayHaveBelow(lock))
    const parent = parents.length > 0 && this.chance(80) ? random.pick(parents) : undefined
    const space = random.pick(options.spaces)
    const { owner, alone, masterHere, ...terms } = drawRequest(options, random)
    const ofRoot = {
      ...(owner === undefined ? {} : { owner }),
      ...(alone === undefined ? {} : { alone }),
      ...(masterHere === undefined ? {} : { masterHere }),
    }
    if (parent === undefined) {
      const resource = { space, name: `tree-${random.below(2)}` }
      client.request({ resource, ...terms, ...ofRoot })
      return
    }
    const resource = { space: parent.resource.space, name: `branch-${random.below(2)}` }
    const inherited = parent.belief.owner === undefined ? {} : { owner: parent.belief.owner }
    client.request({ resource, parent, ...terms, ...inherited })
  }

  #mayHaveBelow({ granted, unlocking, resource }: ClientLock): boolean {
    const level = resource.path?.length ?? 0
    return granted !== undefined && !unlocking && level < this.setup.options.levels - 1
  }

  protected override endHold(client: Client, lock: ClientLock): void {
    const { options, random } = this.setup
    if (this.chance(Math.max(20, options.convertShare))) {
      this.convert(client, lock, random.pick(options.modes))
    } else if (!hasLocksBelow(client, lock)) client.unlock(lock, this.drawUnlockValue(lock))
    else if (this.chance(30)) client.unlock(lock, {})
    else this.held(client, lock)
  }
}
