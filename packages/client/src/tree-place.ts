/**
 * The place of a lock in its program's tree of locks. The node frees a subtree lock by lock, and answers only at the end.
 * So the locks below must count as unlocked from the call on, because other programs may get them before the answer.
 */
export class TreePlace {
  /** The session's number of the lock above. */
  readonly parent: number | undefined
  readonly #above: TreePlace | undefined
  #below: Set<TreePlace> | undefined
  readonly #lock: PlacedLock
  #unlocksAbove = 0

  constructor(lock: PlacedLock, above?: TreePlace) {
    this.#lock = lock
    this.#above = above
    if (above === undefined) return
    this.parent = above.#lock.number
    above.#below ??= new Set()
    above.#below.add(this)
  }

  /** True while the unlock of a subtree that has this lock waits for its answer. */
  get isGoing(): boolean {
    return this.#unlocksAbove > 0
  }

  /** Call this when the lock has ended, or its request has failed. */
  leave(): void {
    if (this.#above !== undefined) this.#above.#below?.delete(this)
  }

  /** Tells all locks below this one that their unlock has begun. Call the result when the unlock has its answer. */
  beginUnlock(): () => void {
    const all = [...(this.#below ?? [])]
    // The array grows during this loop.
    for (const place of all) for (const one of place.#below ?? []) all.push(one)
    for (const place of all) place.#unlocksAbove += 1
    for (const place of all) place.#lock.abort()
    return () => {
      for (const place of all) place.#unlocksAbove -= 1
    }
  }
}

interface PlacedLock {
  readonly number: number
  abort(): void
}
