import type { MasterCopy, Resource } from './resource.ts'

/** So few locks are copied in one step. */
export const fewLocks = 64

export class LockWalk {
  /** The queue position of the lock that came last. Absent for one that has moved, or is one of few. */
  position: number | undefined
  #next: MasterCopy | undefined
  /** The serial of the newest lock that the walk is for. */
  #newest = 0
  /** The locks that have left their place meanwhile. Those that were not passed yet come last. */
  readonly #moved = new Set<MasterCopy>()

  /** Call this before the lock leaves its queue. */
  onRemove(copy: MasterCopy): void {
    if (copy === this.#next) this.#next = copy.behind
    if (copy.serial <= this.#newest) this.#moved.add(copy)
  }

  /**
   * A lock that exists throughout comes exactly once, and one that has ended may still come. Yields `undefined` for a
   * step without a lock. The caller must finish or close the generator.
   */
  *over(resource: Resource, newest: number): Generator<MasterCopy | undefined, void> {
    this.position = undefined
    if (resource.size <= fewLocks) return yield* [...resource.copies()]
    const passed: MasterCopy[] = []
    this.#newest = newest
    this.#moved.clear()
    resource.walks = [...(resource.walks ?? []), this]
    try {
      for (const queue of [resource.granted, resource.parts, resource.converting, resource.waiting])
        yield* this.#along(queue.first, passed)
    } finally {
      resource.walks = resource.walks?.filter((walk) => walk !== this)
    }
    this.position = undefined
    for (let at = 0; at < passed.length && this.#moved.size > 0; at += 1) {
      this.#moved.delete(passed[at] as MasterCopy)
      if (at % 16 === 0) yield undefined
    }
    yield* this.#moved
  }

  *#along(first: MasterCopy | undefined, passed: MasterCopy[]): Iterable<MasterCopy | undefined> {
    this.#next = first
    for (let position = 0; this.#next !== undefined; position += 1) {
      const copy: MasterCopy = this.#next
      const isDue = copy.serial <= this.#newest && !this.#moved.has(copy)
      this.#next = copy.behind
      this.position = position
      if (isDue) passed.push(copy)
      yield isDue ? copy : undefined
    }
  }
}
