/**
 * The locks that the program has held, and has lost together with a session or a connection. Such a lock may still come to an
 * heir. The heir's `give-up` then names it as `lost`, and the node keeps a persistent one as an orphan.
 */
import type { ContinuationServices } from './continuation-services.ts'
import type { SentCall } from './outgoing.ts'
import { addLocksBelow } from './revocation.ts'
import type { LostSets } from './session-words.ts'

type Services = Pick<ContinuationServices, 'held' | 'pending' | 'nextNumber'>

export class LostLocks {
  readonly #services: Services
  readonly #own = new Set<number>()
  /** During a move also the sets of the former sessions. These sets grow when their sessions end. */
  sets: LostSets = new Set([this.#own])

  constructor(services: Services) {
    this.#services = services
  }

  /** Call this before the session loses these locks. A lock whose unlock waits does not count. */
  add(locks: Iterable<number>): void {
    const unlocked = this.#unlocked()
    for (const lock of locks) {
      if (this.#services.held.has(lock) && !unlocked.has(lock)) this.#own.add(lock)
    }
    // An orphan that the node has adopted unheard must stay, too.
    for (const { call } of this.#services.pending.each()) {
      if (call.kind === 'adopt' && !unlocked.has(call.lock)) this.#own.add(call.lock)
    }
  }

  #unlocked(): ReadonlySet<number> {
    const { held, pending } = this.#services
    const unlocks = pending
      .values()
      .flatMap(({ call }) => (call.kind === 'unlock' && call.orphan !== true ? call : []))
    if (unlocks.length === 0) return new Set()
    const tops = new Set(unlocks.flatMap(({ lock, subtree }) => (subtree ? lock : [])))
    const gone = new Set(held.keys().filter((lock) => tops.has(held.get(lock)?.parentNumber ?? -1)))
    addLocksBelow(gone, this.#services)
    for (const { lock, subtree } of unlocks) if (subtree !== 'below') gone.add(lock)
    return gone
  }

  follow(former: LostSets): void {
    this.sets = new Set([...this.sets, ...former])
  }

  /** Call this when no more locks can come. */
  forgetFormers(): void {
    this.sets = new Set([this.#own])
  }

  /** Makes the call `give-up` for these locks. */
  giveUpCall(locks: readonly number[]): SentCall {
    const lost = locks.filter((lock) => [...this.sets].some((set) => set.has(lock)))
    // The node may never read this call. The next heir then gets these locks.
    for (const lock of lost) this.#own.add(lock)
    const call = this.#services.nextNumber()
    return { kind: 'give-up', call, locks, ...(lost.length > 0 ? { lost } : {}) }
  }
}
