/**
 * Collects this node's proposals (notes) for the next view: trees to remaster, and a request for a fresh
 * range of fencing tokens.
 */
import type { Instant } from '@holdfast/primitives'

/** A note that only asks for a new view. */
const renewal = 'new tokens'

/** Each proposal has all notes, because the membership keeps only the last proposal. */
export class Proposals {
  readonly #propose: (notes: readonly string[]) => void
  #moves: readonly string[] = []
  #wantsTokens = false
  #installedAt: Instant = 0
  #cooldownUntil: Instant = 0

  constructor(propose: (notes: readonly string[]) => void) {
    this.#propose = propose
  }

  /** Proposes that these trees move, instead of the trees that were proposed before. */
  move(moves: readonly string[]): void {
    this.#moves = moves
    this.#proposeAll()
  }

  /** Asks for a new view, because the fencing tokens of this one run low. */
  renewTokens(): void {
    if (this.#wantsTokens) return
    this.#wantsTokens = true
    this.#proposeAll()
  }

  /** A new view is installed. The membership layer keeps proposing the notes that it did not include. */
  install(now: Instant): void {
    this.#moves = []
    this.#wantsTokens = false
    this.#installedAt = now
    this.#cooldownUntil = Number.POSITIVE_INFINITY
  }

  onOpen(now: Instant): void {
    this.#cooldownUntil = now + (now - this.#installedAt)
  }

  /** True when the tables have been open for as long as their recovery took. */
  hasCooledDown(now: Instant): boolean {
    return now >= this.#cooldownUntil
  }

  #proposeAll(): void {
    this.#propose(this.#wantsTokens ? [renewal, ...this.#moves] : this.#moves)
  }
}
