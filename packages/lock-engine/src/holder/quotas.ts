/** Per-user quotas on the number of locks at this node, over all of the user's sessions and their orphans. */

/** The part of the holder's tables that tells how many locks each session has. */
interface LockRegistry {
  readonly sessions: ReadonlyMap<number, CountedSession>
  readonly leftBehind: ReadonlyMap<number, number>
}

interface CountedSession {
  readonly locks: { readonly size: number }
  readonly lone: { readonly size: number }
  quota?: Quota
}

/** Assigns a session to a user, and sets that user's quota. */
export interface SessionQuota {
  readonly session: number
  readonly user: string
  readonly locksMax: number
}

/** A user's ended sessions are first pruned at this many sessions. */
const sweepMin = 64

export class Quota {
  readonly #user: string
  readonly #registry: LockRegistry
  readonly #sessions = new Set<number>()
  #locksMax = 0
  /**
   * How many new locks are certain to fit. Locks are recounted only when this runs out, so unlocks cost
   * nothing.
   */
  #headroom = 0
  #sweepAt = sweepMin

  constructor(user: string, registry: LockRegistry) {
    this.#user = user
    this.#registry = registry
  }

  add(session: number, locksMax: number): void {
    this.#sessions.add(session)
    this.#locksMax = locksMax
    this.#headroom = 0
    if (this.#sessions.size >= this.#sweepAt) this.#count()
  }

  /** Call before each new lock. Returns an error message if the quota is used up. */
  take(): string | undefined {
    if (this.#headroom <= 0) this.#headroom = this.#locksMax - this.#count()
    this.#headroom -= 1
    if (this.#headroom >= 0) return undefined
    const quota = `user ${this.#user} has used up its quota of locks at this node (${this.#locksMax})`
    return `${quota}: unlock some, purge orphans, or ask an operator for a higher quota`
  }

  /** Counts the locks, and forgets the sessions that have left none. */
  #count(): number {
    const { sessions, leftBehind } = this.#registry
    let count = 0
    for (const session of this.#sessions) {
      const open = sessions.get(session)
      const left = leftBehind.get(session) ?? 0
      if (open === undefined && left === 0) this.#sessions.delete(session)
      count += left + (open === undefined ? 0 : open.locks.size + open.lone.size)
    }
    this.#sweepAt = sweepMin + 2 * this.#sessions.size
    return count
  }
}

export class Quotas {
  readonly #registry: LockRegistry
  readonly #byUser = new Map<string, Quota>()

  constructor(registry: LockRegistry) {
    this.#registry = registry
  }

  set({ session, user, locksMax }: SessionQuota): void {
    const entry = this.#registry.sessions.get(session)
    if (entry === undefined) return
    entry.quota = this.#byUser.get(user) ?? new Quota(user, this.#registry)
    entry.quota.add(session, locksMax)
    this.#byUser.set(user, entry.quota)
  }
}
