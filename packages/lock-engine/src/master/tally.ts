/** Counts items by key. */
export class Tally<Key> {
  readonly #counts = new Map<Key, number>()
  /** The sum over all keys. */
  total = 0

  get(key: Key): number {
    return this.#counts.get(key) ?? 0
  }

  add(key: Key): void {
    this.#counts.set(key, this.get(key) + 1)
    this.total += 1
  }

  remove(key: Key): void {
    const left = this.get(key) - 1
    if (left <= 0) this.clear(key)
    else {
      this.#counts.set(key, left)
      this.total -= 1
    }
  }

  clear(key: Key): void {
    this.total -= this.get(key)
    this.#counts.delete(key)
  }
}
