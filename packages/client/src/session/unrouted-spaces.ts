/**
 * The lockspaces in which a program hands locks over. Their requests stay in the primary session, because an
 * orphan is lost with its node, and routing must not add a node that a lock depends on.
 */
const SPACES_MAX = 1_024

export class UnroutedSpaces {
  readonly #names = new Set<string>()

  add(space: string): void {
    if (this.#names.size < SPACES_MAX) this.#names.add(space)
  }

  /** Beyond the limit, no lockspace is routed. */
  has(space: string): boolean {
    return this.#names.size === SPACES_MAX || this.#names.has(space)
  }
}
