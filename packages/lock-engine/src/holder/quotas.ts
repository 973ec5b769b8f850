/** Per-user quotas on the number of locks at this node, over all of the user's sessions and their orphans. */
import type { HeldLock } from './lock.ts'

/** The part of the holder's tables that tells how many locks each session has. */
interface LockRegistry {
  readonly sessions: ReadonlyMap<number, CountedSession>
  readonly leftBehind: ReadonlyMap<number, number>
  readonly locks: { get(number: number): HeldLock | undefined }
}

interface CountedSession {
  readonly locks: { readonly size: number }
  readonly compact: { readonly size: number }
  quota?: Quota
}

/** Assigns a session to a user, and sets that user's quota. */
export interface SessionQuota {
  readonly session: number
  readonly user: string
  readonly locksMax: number
}

/** A user's ended sessions and adoptions are first pruned at this many entries. */
const sweepMin = 64

export class Quota {
  readonly #user: string
  readonly #registry: LockRegistry
  readonly #sessions = new Set<number>()
  /** Lock numbers: the user's orphans that it is adopting, and their adopters. Each pair counts as one lock. */
  readonly #adopters = new Map<number, number>()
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
    this.#sweep()
  }

  counts(session: number): boolean {
    return this.#sessions.has(session)
  }

  /** True if the orphan counts for this quota, and shares its place with no adopter yet. */
  covers({ session, number }: HeldLock): boolean {
    return this.counts(session) && !this.#exists(this.#adopters.get(number))
  }

  /** Call in place of `take`, for the adopter of an orphan that the quota `covers`. */
  share(orphan: HeldLock, adopter: HeldLock): void {
    this.#adopters.set(orphan.number, adopter.number)
    this.#sweep()
  }

  /** Call before each new lock. Returns an error message if the quota is used up. A failover may double it. */
  take(isReplayed = false): string | undefined {
    if (this.#headroom <= 0) this.#headroom = this.#locksMax - this.#count()
    this.#headroom -= 1
    if (this.#headroom >= (isReplayed ? -this.#locksMax : 0)) return undefined
    const quota = `user ${this.#user} has used up its quota of locks at this node (${this.#locksMax})`
    return `${quota}: unlock some, purge orphans, or ask an operator for a higher quota`
  }

  #exists(lock: number | undefined): boolean {
    return lock !== undefined && this.#registry.locks.get(lock) !== undefined
  }

  #sweep(): void {
    if (this.#sessions.size + this.#adopters.size >= this.#sweepAt) this.#count()
  }

  /** Counts the locks. Forgets the sessions that have left none, and the adoptions that have ended. */
  #count(): number {
    const { sessions, leftBehind } = this.#registry
    let count = 0
    for (const session of this.#sessions) {
      const open = sessions.get(session)
      const left = leftBehind.get(session) ?? 0
      if (open === undefined && left === 0) this.#sessions.delete(session)
      count += left + (open === undefined ? 0 : open.locks.size + open.compact.size)
    }
    for (const [orphan, adopter] of this.#adopters) {
      if (!this.#exists(orphan) || !this.#exists(adopter)) this.#adopters.delete(orphan)
    }
    this.#sweepAt = sweepMin + 2 * (this.#sessions.size + this.#adopters.size)
    return count - this.#adopters.size
  }
}

export class Quotas {
  readonly #registry: LockRegistry
  readonly #byUser = new Map<string, Quota>()

  constructor(registry: LockRegistry) {
    this.#registry = registry
  }

  /** True if the locks of this session, open or ended, count for a quota. */
  count(session: number): boolean {
    return this.#byUser.values().some((quota) => quota.counts(session))
  }

  set({ session, user, locksMax }: SessionQuota): void {
    const entry = this.#registry.sessions.get(session)
    if (entry === undefined) return
    entry.quota = this.#byUser.get(user) ?? new Quota(user, this.#registry)
    entry.quota.add(session, locksMax)
    this.#byUser.set(user, entry.quota)
  }
}
