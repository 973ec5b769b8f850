import type { NodeId } from '@holdfast/primitives'
import { BusyMap } from '@holdfast/primitives/internal'
import type { LockId } from '../model/lock-id.ts'
import type { MasterCopy, Resource } from './resource.ts'
import { type KnownRoute, Routes } from './routes.ts'
import { isOrphan } from './survival.ts'
import { Tally } from './tally.ts'

/** Finds master copies by holder, so that a lost node costs no more than the locks that it held. */
export class CopyIndex {
  readonly #byHolder = new Map<NodeId, BusyMap<number, MasterCopy>>()
  /** How many copies there are one level below each lock that has some. */
  readonly #below = new Tally<string>()
  #size = 0
  /** Locks of lost nodes. The index above forgets them, because another process may get the node's id. */
  retained: MasterCopy[] = []
  readonly routes: Routes<MasterCopy>

  constructor(self: () => NodeId) {
    this.routes = new Routes(self)
  }

  get size(): number {
    return this.#size
  }

  get areAllOrphans(): boolean {
    for (const copies of this.#byHolder.values())
      for (const copy of copies.values()) if (!isOrphan(copy)) return false
    return true
  }

  get(holder: NodeId, lock: number): MasterCopy | undefined {
    return this.#byHolder.get(holder)?.get(lock)
  }

  /** The copy with this id, if it is on this resource. */
  on(resource: Resource, id: LockId | undefined): MasterCopy | undefined {
    const copy = id && this.get(id.holder, id.lock)
    return copy?.resource === resource ? copy : undefined
  }

  /**
   * The caller may add and delete copies while iterating. A copy that exists throughout is yielded exactly
   * once.
   */
  ofHolder(holder: NodeId): Iterable<MasterCopy> {
    return this.#byHolder.get(holder)?.values() ?? []
  }

  /** How many locks there are one level below. A lock that is being unlocked counts until it is gone. */
  countBelow({ holder, session, sessionLock }: MasterCopy): number {
    return this.#below.get(`${holder}/${session}/${sessionLock}`)
  }

  add(copy: MasterCopy): void {
    let copies = this.#byHolder.get(copy.holder)
    if (copies === undefined) {
      copies = new BusyMap()
      this.#byHolder.set(copy.holder, copies)
    }
    copies.set(copy.lock, copy)
    copy.route = isOrphan(copy) ? undefined : this.routes.of(copy.holder, copy.session)
    copy.route?.copies.set(copy.sessionLock, copy)
    this.#size += 1
    const above = parentOf(copy)
    if (above !== undefined) this.#below.add(above)
  }

  /** Adds a lock that was retained while it was in compact form. */
  addRetained(copy: MasterCopy, route: KnownRoute<MasterCopy> | undefined): void {
    copy.route = route
    route?.copies.set(copy.sessionLock, copy)
    this.retained.push(copy)
  }

  /** No reclaim and no sweep finds the copy from now on. */
  takeFromRoute(copy: MasterCopy): void {
    const { route, sessionLock } = copy
    if (route?.copies.get(sessionLock) === copy) route.copies.delete(sessionLock)
    copy.route = undefined
  }

  /** Leaves another copy with the same holder and number in the index. */
  delete(copy: MasterCopy): void {
    this.takeFromRoute(copy)
    const copies = this.#byHolder.get(copy.holder)
    if (copies?.get(copy.lock) !== copy) return
    copies.delete(copy.lock)
    this.#forget(copy)
    if (copies.size === 0) this.#byHolder.delete(copy.holder)
  }

  /** Takes out all copies of lost nodes, one by one. */
  *takeHolders(holders: ReadonlySet<NodeId>): Iterable<MasterCopy> {
    for (const holder of [...holders].sort((a, b) => a - b)) {
      const copies = this.ofHolder(holder)
      this.#byHolder.delete(holder)
      for (const copy of copies) {
        this.#forget(copy)
        yield copy
      }
    }
  }

  #forget(copy: MasterCopy): void {
    this.#size -= 1
    const above = parentOf(copy)
    if (above !== undefined) this.#below.remove(above)
  }
}

function parentOf({ holder, session, parent }: MasterCopy): string | undefined {
  return parent === undefined ? undefined : `${holder}/${session}/${parent}`
}
