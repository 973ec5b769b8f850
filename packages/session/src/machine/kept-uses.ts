/**
 * A *kept* lock stays granted after the program has finished with it, so that the next *use* costs no message to the node.
 * This file tracks whether a kept lock is in use, and gives each use its own fencing token.
 *
 * The uses of one grant never overlap, and their tokens rise. No use begins once another session wants the lock, or the lock
 * is lost.
 */
import { usesFrom } from '@holdfast/lock-engine/internal'

/** The uses of a lock that stays with a program between them. Each use has a fencing token of its own. */
export class KeptUses {
  #token: bigint | undefined
  #usesLeft: number
  #isInUse = true
  #stays = true

  /** The grant is the first use. `token` is absent in a mode that cannot write. */
  constructor(token: bigint | undefined) {
    this.#token = token
    this.#usesLeft = token === undefined ? Number.POSITIVE_INFINITY : usesFrom(token) - 1
  }

  /** True while the program has the lock and does not use it. */
  get isIdle(): boolean {
    return this.#stays && !this.#isInUse
  }

  /** True when the next use may begin, as long as the session is trusted. */
  get isReady(): boolean {
    return this.isIdle && this.#usesLeft > 0
  }

  /** Begins the next use and returns its token. Call this only when `isReady`. */
  next(): bigint | undefined {
    this.#isInUse = true
    if (this.#token === undefined) return undefined
    this.#usesLeft -= 1
    this.#token += 1n
    return this.#token
  }

  /** Ends the present use. Returns false when the lock does not stay, so the caller has to unlock it. */
  endUse(): boolean {
    if (this.#stays) this.#isInUse = false
    return this.#stays
  }

  /** Lets no further use begin: another session wants the lock, or it is lost. */
  end(): void {
    this.#stays = false
  }
}
