/**
 * Finds the locks that get their backup within moments of their grant. A lock without a backup dies with its node. The regular
 * search for such locks (a *look*, in `backed-locks.ts`) comes only with a ping, so a grant also starts a timer.
 *
 * A backup costs the nodes more than its lock. So a busy program gets only a few early backups, and its other locks wait for a
 * look.
 */
import type { Instant, Millis } from '@holdfast/primitives'

/** How many early backups a session may take between two looks. */
const EARLY_MAX = 32
/** A timer that finds no due lock counts as so many backups. So a program with only short locks sets few timers. */
const IN_VAIN = 16

export class YoungLocks {
  /** When to call `takeDue`. */
  deadline: Instant | undefined
  readonly #ageMs: Millis
  /** For each lock that the timer has seen, an instant at which the program had it already. */
  #heldAt = new Map<number, Instant>()
  #allowed = EARLY_MAX

  /** A lock is due between `ageMs` and twice that time after its last grant. */
  constructor(ageMs: Millis) {
    this.#ageMs = ageMs
  }

  /** Only the grant that starts the timer is noted, so that short locks cost nothing. */
  onGranted(lock: number, now: Instant): void {
    if (this.deadline !== undefined) this.#heldAt.delete(lock)
    else if (this.#allowed > 0) {
      this.#heldAt.set(lock, now)
      this.deadline = now + this.#ageMs
    }
  }

  /** Call this when the second session has opened. Until then a due lock got no backup, so the timer fires again at once. */
  onSecondOpen(now: Instant): void {
    this.#allowed = EARLY_MAX
    this.deadline = now
  }

  onLook(): void {
    this.#allowed = EARLY_MAX
  }

  /** Of these locks without a backup, returns those that are old enough. */
  takeDue(locks: readonly number[], now: Instant): readonly number[] {
    const known = this.#heldAt
    this.#heldAt = new Map(locks.map((lock) => [lock, known.get(lock) ?? now]))
    const due = locks.filter((lock) => (known.get(lock) ?? now) + this.#ageMs <= now)
    const taken = due.slice(0, this.#allowed)
    this.#allowed = Math.max(0, this.#allowed - (due.length === 0 ? IN_VAIN : taken.length))
    const goesOn = due.length < locks.length && this.#allowed > 0
    this.deadline = goesOn ? now + this.#ageMs : undefined
    return taken
  }
}
