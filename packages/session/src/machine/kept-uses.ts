/**
 * A *kept* lock stays granted after the program has finished with it, so that the next *use* costs no
 * message. This file tracks whether a kept lock is in use, and gives each use its own fencing token.
 *
 * Invariant: the uses of one grant never overlap, and their tokens rise within the block reserved for that
 * grant (`usesFrom`). A use beyond it could repeat the next holder's token, and the database would accept a
 * stale write. No use begins once another session wants the lock, or the lock is lost.
 */
import { usesFrom } from '@holdfast/lock-engine/internal'
import { invariant } from '@holdfast/primitives/internal'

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

  /** True when the next use may begin, provided that the session lease is valid. */
  get isReady(): boolean {
    return this.isIdle && this.#usesLeft > 0
  }

  /** Begins the next use and returns its token. Call this only when `isReady`. */
  next(): bigint | undefined {
    invariant(!this.#isInUse && this.#usesLeft > 0, 'each use of a kept lock has its own token')
    this.#isInUse = true
    if (this.#token === undefined) return undefined
    this.#usesLeft -= 1
    this.#token += 1n
    return this.#token
  }

  /** Ends the current use. Returns false if the lock is no longer kept, so the caller has to unlock it. */
  endUse(): boolean {
    if (this.#stays) this.#isInUse = false
    return this.#stays
  }

  /** Lets no further use begin: another session wants the lock, or it is lost. */
  end(): void {
    this.#stays = false
  }
}
