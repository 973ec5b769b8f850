/** The master's index of the orphans on one resource. The index finds the oldest orphan of a mode and owner for an adoption. */
import { Schedule } from '@holdfast/primitives/internal'
import type { LockMode } from '../model/lock-mode.ts'
import { isOrphan, isRetained, type Survivor } from './survival.ts'

/** The fields that decide whether a lock can be adopted. */
export interface Adoptable extends Survivor {
  readonly owner: string | undefined
  readonly serial: number
  readonly granted: LockMode | undefined
  readonly placed: boolean
}

/** The orphans of a node that has left get session numbers above this one, far above the master's own sessions. */
export const firstTakenSession = 2_000_000_000

/** Whose orphan an adoption wants: that of `anybody`, of an owner, or of none (undefined). */
type OrphanSelector = typeof anybody | string | undefined
export const anybody: unique symbol = Symbol('anybody')

export function wantedBy(request: {
  readonly owner: string | undefined
  readonly parent: number | undefined
}): OrphanSelector {
  // A lock and its parent have the same owner, or both have none.
  return request.owner === undefined && request.parent === undefined ? anybody : request.owner
}

/** The selectors that match this lock. */
function selectorsOf({ owner }: Adoptable): readonly OrphanSelector[] {
  return [anybody, owner]
}

/** The orphans on one resource, indexed by mode and owner to find the oldest match without a scan. */
export class Orphans<Item extends Adoptable> {
  /** Each heap is ordered by serial. */
  readonly #byKind = new Map<string, Schedule<Item>>()
  /** Locks that could not be adopted yet when they were added. */
  readonly #unready = new Set<Item>()

  /** Call this again when the lock was taken off the resource and put back. */
  add(item: Item): void {
    const { granted } = item
    if (granted === undefined) return
    if (!isOrphan(item)) this.#unready.add(item)
    for (const selector of selectorsOf(item)) this.#add(item, granted, selector)
  }

  #add(item: Item, mode: LockMode, selector: OrphanSelector): void {
    const kind = kindOf(mode, selector)
    const orphans = this.#byKind.get(kind) ?? orphansIn<Item>(mode)
    orphans.add(item, item.serial)
    this.#byKind.set(kind, orphans)
  }

  oldest(mode: LockMode, selector: OrphanSelector): Item | undefined {
    return this.#byKind.get(kindOf(mode, selector))?.peek()
  }

  /** True while an adopter that is becoming an orphan again still waits for the former holder. */
  hasUnready(): boolean {
    for (const item of this.#unready) {
      const waits = !isOrphan(item) && item.survival?.adopted?.from !== undefined
      if (waits && !isRetained(item)) return true
      this.#unready.delete(item)
    }
    return false
  }

  /** A lock was taken off the resource. Deletes the heaps that are empty now. */
  forget(item: Item): void {
    const { granted } = item
    this.#unready.delete(item)
    if (granted === undefined) return
    for (const kind of selectorsOf(item).map((selector) => kindOf(granted, selector))) {
      const orphans = this.#byKind.get(kind)
      if (orphans !== undefined && orphans.peek() === undefined) this.#byKind.delete(kind)
    }
  }
}

function orphansIn<Item extends Adoptable>(mode: LockMode): Schedule<Item> {
  return new Schedule(
    (item) => isOrphan(item) && !isRetained(item) && item.placed && item.granted === mode,
  )
}

function kindOf(mode: LockMode, selector: OrphanSelector): string {
  if (selector === anybody) return mode
  return selector === undefined ? `${mode}-` : `${mode}=${selector}`
}
