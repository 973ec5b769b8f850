/**
 * The heir's node gets each waiting request of the heir back to its old place in the queue. Each continuation has
 * its own `AwaitedPlaces`.
 *
 * The heir makes each waiting request again, under the same number, and the master queues it at the tail. The former session's
 * node names the placeholder in `session-wait`, which may come before or after that request. With both in hand, the heir's
 * node repeats the request and names the placeholder. The master then moves the request up (`../master/places.ts`). So a
 * program never names a place itself.
 *
 * A waiting conversion always goes to the tail. A request stays there in these cases:
 * - Its former node has died, or its connection has ended with `outliveMs` 0.
 * - The request is `persistent`, and its node restarts alone.
 * - The program does not reach another node and repeat the request in time, which is at most 3 s.
 * - A second connection breaks during the move, or the next node begins to leave just then.
 * - A node of the previous release takes part in the move.
 */

import type { HolderTable } from '../holder/holder-table.ts'
import type { HeldLock } from '../holder/lock.ts'
import { flag, has } from '../model/flags.ts'
import type { FormerLock } from '../protocol/lock-messages.ts'

export class AwaitedPlaces {
  readonly #holders: HolderTable
  readonly #session: number
  /** The placeholders that are still needed, by the session's numbers. */
  readonly #places = new Map<number, FormerLock>()

  constructor(holders: HolderTable, session: number) {
    this.#holders = holders
    this.#session = session
  }

  get isEmpty(): boolean {
    return this.#places.size === 0
  }

  add(sessionLock: number, placeholder: FormerLock): void {
    this.#places.set(sessionLock, placeholder)
    const lock = this.#holders.registry.lockOf(this.#session, sessionLock)
    if (lock !== undefined) this.advance(lock)
  }

  /** Asks for the place of a queued request. Forgets the place when the request has it, or has ended. */
  advance(lock: HeldLock): void {
    const former = this.#places.get(lock.sessionLock)
    if (former === undefined) return
    const pending = isWaiting(lock) ? lock.pending : undefined
    if (pending !== undefined && pending.order === undefined) return
    if (pending === undefined || pending.former === former) this.#places.delete(lock.sessionLock)
    else this.#holders.askForPlace(lock, former)
  }

  /** Forgets the places for which the program has made no request. */
  dropUnused(): void {
    for (const number of this.#places.keys()) {
      if (!this.#holders.registry.lockOf(this.#session, number)) this.#places.delete(number)
    }
  }

  clear(): void {
    this.#places.clear()
  }
}

/** True for a request that its session still wants. */
export function isWaiting({ pending, cancel, unlock }: HeldLock): boolean {
  if (pending?.kind !== 'request' || has(pending.flags, flag.adopt)) return false
  return cancel === undefined && unlock === undefined
}
