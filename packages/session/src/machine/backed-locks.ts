/**
 * The locks of a session that have a backup: a second lock of the same program, in its second session on another node.
 * When the node of this session dies, the second session has the locks already (`backups.ts`).
 *
 *   held since the last ping ──► back-up ──► the second session gets a backup
 *   a call on such a lock ──► drop-backups ──► no-backups ──► the call is sent
 *
 * Invariant: the program's call on a lock waits until the backup has gone. So two locks of one program never have
 * different modes, and after an unlock others find the lock free.
 */
import type { Instant, Millis, NumberMap } from '@holdfast/primitives'
import type { LockCall, PlainCall } from '../messages.ts'
import type { Asked, LockListener, SessionOutput, Trusted } from './session-words.ts'

/** A session with more locks, or more calls under way, gets no backups, because they would cost too much. */
const LOCKS_MAX = 1_000
/** After so many looks, the session asks again for a backup that it did not get. */
const REST_LOOKS = 25
/**
 * After so many refusals the session still asks again soon. The backup on a node that has just died stays as a ghost for some
 * seconds, and a lock gets no other backup meanwhile.
 */
const QUICK_TRIES = 16
/** After so many looks without a backup, about a minute, the second session is not needed. */
const IDLE_LOOKS = 150

export interface BackedLocksServices {
  readonly held: NumberMap<LockListener | undefined>
  readonly pending: NumberMap<Asked>
  readonly trust: Trusted
  put(output: SessionOutput): void
  /** Sends a call that waited. */
  send(call: LockCall): void
}

export class BackedLocks {
  readonly #services: BackedLocksServices
  readonly #pauseMs: Millis
  /** The locks that may have a backup, each with the calls that wait until it has gone. */
  readonly #backed = new Map<number, LockCall[]>()
  /** Locks that got no backup: how often, and for how many more looks each is left alone. */
  readonly #resting = new Map<number, { readonly refusals: number; looks: number }>()
  /** The locks at the last look. */
  #seen: ReadonlySet<number> = new Set()
  #lookAt: Instant = Number.NEGATIVE_INFINITY
  #hasSecond = false
  /** How many looks in a row found no lock that needs a backup. */
  #idleLooks = 0
  /** The end of the trust at each look since calls began to wait for the end of a backup. Keeps the first two. */
  #trustsWhileWaiting: Instant[] = []

  /** A lock that the session has at two looks gets a backup. `pauseMs`: how long is between them, at least. */
  constructor(services: BackedLocksServices, pauseMs: Millis) {
    this.#services = services
    this.#pauseMs = pauseMs
  }

  /** True when no lock has a backup, so that all locks end with this session. */
  get isEmpty(): boolean {
    return this.#backed.size === 0
  }

  /** Asks for backups of the locks that the session had at the last look, too. Short locks never get one. */
  look(now: Instant): void {
    if (now < this.#lookAt) return
    this.#lookAt = now + this.#pauseMs
    const { held, pending, put } = this.#services
    const locks = Math.max(held.size, pending.size) > LOCKS_MAX ? [] : held.keys()
    const busy = locks.length === 0 ? new Set() : locksOf(pending.each())
    const due = locks.filter((lock) => this.#seen.has(lock) && !busy.has(lock) && this.#isDue(lock))
    this.#seen = new Set(locks)
    if (this.#hasSecond) for (const lock of due) this.#backed.set(lock, [])
    this.#idleLooks = this.#backed.size > 0 ? 0 : this.#idleLooks + 1
    const isStuck = this.#isSecondStuck()
    const isIdle = this.#hasSecond && this.#idleLooks > IDLE_LOOKS
    if (isStuck || (isIdle && due.length === 0)) put({ kind: 'back-up', locks: [] })
    else if (due.length > 0) put({ kind: 'back-up', locks: due })
  }

  /**
   * True when calls wait for the second node while the first node still renews its promise. Without renewals the first
   * node may be a failed master, and the program needs its backups. The first pong does not count, because it may
   * report a renewal from before the failure.
   */
  #isSecondStuck(): boolean {
    const until = this.#services.trust.promisedUntil
    const isWaiting = [...this.#backed.values()].some((calls) => calls.length > 0)
    const trusts = isWaiting ? [...this.#trustsWhileWaiting, until] : []
    this.#trustsWhileWaiting = trusts.slice(0, 2)
    return until > (trusts[1] ?? until) + this.#pauseMs / 2
  }

  #isDue(lock: number): boolean {
    // A node gives such a lock no backup. Its unlock would wait for that answer, and come after that of its parent.
    if (this.#backed.has(lock) || this.#services.held.get(lock)?.isBelow === true) return false
    const rest = this.#resting.get(lock)
    if (rest === undefined || rest.looks === 0) return true
    rest.looks -= 1
    return false
  }

  #rest(lock: number): void {
    const refusals = (this.#resting.get(lock)?.refusals ?? 0) + 1
    this.#resting.set(lock, { refusals, looks: refusals > QUICK_TRIES ? REST_LOOKS : 1 })
  }

  /** The second session is open, or has ended with its locks. */
  onSecond(isOpen: boolean): void {
    this.#hasSecond = isOpen
    if (isOpen) return
    const all = [...this.#backed.values()]
    this.#backed.clear()
    // The next second session gets the quick tries anew.
    this.#resting.clear()
    for (const call of all.flat()) this.#services.send(call)
  }

  /** True when the call has to wait until the backup has gone. */
  holdsBack(call: LockCall | PlainCall): boolean {
    if (this.#backed.size === 0 || !('lock' in call)) return false
    const waiting = this.#backed.get(call.lock)
    if (waiting === undefined) return false
    if (waiting.push(call) === 1) this.#drop([call.lock], false)
    return true
  }

  /** These locks have no backup now. */
  onNone(locks: readonly number[]): void {
    for (const lock of locks) {
      const waiting = this.#backed.get(lock)
      if (waiting === undefined) continue
      this.#backed.delete(lock)
      if (waiting.length === 0) this.#rest(lock)
      for (const call of waiting) this.#services.send(call)
    }
  }

  /** The session does not have this lock any more. The node answers the calls that waited. */
  left(lock: number, isLost: boolean): void {
    if (this.#backed.size + this.#resting.size === 0) return
    this.#resting.delete(lock)
    const waiting = this.#backed.get(lock)
    if (waiting === undefined) return
    this.#backed.delete(lock)
    this.#drop([lock], isLost)
    for (const call of waiting) this.#services.send(call)
  }

  /** The session has ended, and its locks are lost. */
  end(): void {
    const locks = [...this.#backed.keys()]
    this.#backed.clear()
    if (locks.length > 0) this.#drop(locks, true)
  }

  #drop(locks: readonly number[], isLost: boolean): void {
    this.#services.put({ kind: 'drop-backups', locks, isLost })
  }
}

function locksOf(calls: readonly Asked[]): ReadonlySet<number> {
  return new Set(calls.flatMap(({ call }) => ('lock' in call ? [call.lock] : [])))
}
