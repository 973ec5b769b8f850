/**
 * The places in queues that one former session keeps for the session that continues it.
 *
 * The program makes each waiting request again, under the same number. The master queues it at the tail. Then this
 * node repeats the request with the name of the placeholder, and the master moves it up (`../master/places.ts`). So a
 * program never names a place itself, and it does not matter whether the request or the place comes first.
 */
import { flag, has } from '../flags.ts'
import type { HeldLock } from '../holder/lock.ts'
import { sendPending } from '../holder/requests.ts'
import type { FormerLock } from '../lock-messages.ts'
import type { Services } from '../services.ts'

export class AwaitedPlaces {
  readonly #engine: Services
  readonly #lockOf: (sessionLock: number) => HeldLock | undefined
  /** The placeholders that are still needed, by the session's numbers. */
  readonly #places = new Map<number, FormerLock>()

  constructor(engine: Services, lockOf: (sessionLock: number) => HeldLock | undefined) {
    this.#engine = engine
    this.#lockOf = lockOf
  }

  get isEmpty(): boolean {
    return this.#places.size === 0
  }

  add(sessionLock: number, placeholder: FormerLock): void {
    this.#places.set(sessionLock, placeholder)
    const lock = this.#lockOf(sessionLock)
    if (lock !== undefined) this.advance(lock)
  }

  /** Asks for the place of a queued request. Forgets the place when the request has it, or has ended. */
  advance(lock: HeldLock): void {
    const former = this.#places.get(lock.sessionLock)
    if (former === undefined) return
    const pending = isWaiting(lock) ? lock.pending : undefined
    if (pending !== undefined && pending.order === undefined) return
    if (pending === undefined || pending.former === former) this.#places.delete(lock.sessionLock)
    else {
      lock.pending = { ...pending, former }
      // The request counts as unanswered again, so a new master gets it, too.
      delete lock.pending.order
      sendPending(this.#engine, lock)
    }
  }

  /** Forgets the places for which the program has made no request. */
  dropUnused(): void {
    for (const number of this.#places.keys()) {
      if (this.#lockOf(number) === undefined) this.#places.delete(number)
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
