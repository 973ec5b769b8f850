/**
 * Inherited locks that the program does not want, because it has lost them or never heard of their grant. The heir
 * sends `give-up` for each, and the node frees it, or keeps it as an orphan (`lost-locks.ts`).
 *
 * The node frees a lock only together with all locks below it. So the node keeps an unwanted lock whose child has arrived
 * meanwhile. The program could then not unlock any lock above that one. So at the end of the move, the heir gives up all
 * unwanted locks again, together.
 */
import { REVOKED_MAX } from '../limits.ts'
import { isOfLock } from './call-ends.ts'
import type { ContinuationServices } from './continuation-services.ts'
import type { LostLocks } from './lost-locks.ts'

export class UnwantedLocks {
  readonly #services: ContinuationServices
  readonly #lost: LostLocks
  /** In the order of their arrival, so each parent is before its children. */
  readonly #locks = new Set<number>()

  constructor(services: ContinuationServices, lost: LostLocks) {
    this.#lost = lost
    this.#services = services
  }

  /** Gives the lock up at once, because others may wait for it. */
  giveUp(lock: number): void {
    this.#locks.add(lock)
    this.#services.put({ kind: 'send', call: this.#lost.giveUpCall([lock]) })
  }

  /** Call this when all locks have come, and before the calls that have waited for them. */
  giveUpTogether(): void {
    const locks = this.#takeAll()
    for (let at = 0; at < locks.length; at += REVOKED_MAX) {
      this.#services.send(this.#lost.giveUpCall(locks.slice(at, at + REVOKED_MAX)))
    }
    this.#lost.forgetFormers()
  }

  /** Returns the locks that the node may still have, children first. */
  #takeAll(): readonly number[] {
    const { held, pending } = this.#services
    const locks = [...this.#locks].reverse()
    this.#locks.clear()
    if (locks.length < 2) return []
    // A repeated request has the number of the older lock, and the program wants that one.
    const asked = new Set(pending.values().flatMap((one) => (isOfLock(one) ? one.call.lock : [])))
    return locks.filter((lock) => !held.has(lock) && !asked.has(lock))
  }
}
