/**
 * The first session's side of backups. A backup is a second lock of the same program, in its second session on another node.
 * When the node of this session dies, the second session has the locks already (`backups.ts`). This session chooses which
 * locks get a backup, and asks the program to open or close the second session.
 *
 *   held for a moment, or `back-up-now` ──► back-up ──► the second session gets a backup
 *   a call on such a lock ──► drop-backups ──► no-backups ──► the call is sent
 *   its conversion is `queued` ──► back-up ──► backup-blocks, or the grant ──► drop-backups ──► no-backups ──► the grant
 *
 * In a *look*, which comes with a ping, the session searches its locks for those without a backup. `young-locks.ts` finds a
 * few of these locks sooner. `backup-order.ts` has the rules for the calls that wait.
 *
 * A lock has no backup, and is lost with its node, in these cases:
 * - The lock is too young. In a program with many or very short locks, it waits for the next look.
 * - The program reaches no second node, or that node refuses one of its lockspaces.
 * - The program has blocked its event loop since the grant, or within a second of `enqueue` or of converting a parent.
 * - A conversion of the lock, or of one above it, has just begun, been cancelled or been granted.
 * - A waiting conversion gives something up or has `demote`. Or it uses the value of a writer with an owner or a range.
 * - The lock has moved or was adopted, and its former node has neither let go nor left the view.
 */
import type { Instant, Millis, NumberMap } from '@holdfast/primitives'
import type { ClientLimits } from '../limits.ts'
import type { LockCall } from '../messages.ts'
import { BackupOrder, type BackupOrderServices } from './backup-order.ts'
import { isGranted, isOfLock } from './call-ends.ts'
import type { Asked, Event, LockListener, Trusted } from './session-words.ts'
import { YoungLocks } from './young-locks.ts'

/** With more calls under way or more locks, a lock waits for a look, because an early backup would read them all. */
const HURRY_MAX = 1_000
/** One look asks for at most so many backups, so that the nodes have time for other work. */
const ASKED_MAX = 2_560
/** After so many looks, the session asks again for a backup that it did not get. */
const REST_LOOKS = 25
/**
 * After so many refusals the session still asks again soon. The backup on a node that has just died stays stranded for some
 * seconds, and a lock gets no other backup meanwhile.
 */
const QUICK_TRIES = 16
/** After so many looks without a backup, about a minute, the second session is not needed. */
const IDLE_LOOKS = 150

export interface BackedLocksServices extends BackupOrderServices {
  readonly held: NumberMap<LockListener | undefined>
  readonly pending: NumberMap<Asked>
  readonly trust: Trusted
}

type LockEvent = Event<'completion' | 'blocking' | 'lost'>

export type BackupLimits = Pick<ClientLimits, 'backUpAfterMs' | 'backupsMax' | 'pingMsMax'>

export class BackedLocks {
  readonly young: YoungLocks
  readonly #services: BackedLocksServices
  readonly #pauseMs: Millis
  readonly #backupsMax: number
  readonly #backed: BackupOrder
  /** Locks that got no backup: how often, and for how many more looks each is left alone. */
  readonly #resting = new Map<number, { readonly refusals: number; looks: number }>()
  /** The conversion of each lock that the node has last reported as queued. */
  readonly #queued = new Map<number, number>()
  /** For each converted lock that still has its old backup: the grant, and the later events of that lock. */
  readonly #grants = new Map<number, LockEvent[]>()
  /** Such events whose wait is over. */
  readonly #freed: LockEvent[] = []
  /** The locks without a backup at the last look. */
  #seen: ReadonlySet<number> = new Set()
  #lookAt: Instant = Number.NEGATIVE_INFINITY
  #hasSecond = false
  /** The call of a request that waited at the last look. `told`: one has waited at two looks. */
  #waiting: number | 'told' | undefined
  /** How many looks in a row found no lock that needs a backup. */
  #idleLooks = 0
  /** A call or a grant that waits for the end of a backup. `trusts`: the end of the trust at the first two looks that saw it. */
  #heldBack: { readonly what: LockCall | LockEvent; readonly trusts: Instant[] } | undefined

  constructor(services: BackedLocksServices, limits: BackupLimits) {
    this.young = new YoungLocks(limits.backUpAfterMs)
    this.#services = services
    // A busy session pings more often than it should look.
    this.#pauseMs = Math.max(limits.backUpAfterMs, 0.75 * limits.pingMsMax)
    this.#backupsMax = limits.backupsMax
    this.#backed = new BackupOrder(services)
  }

  /** True when no lock has a backup, so that all locks end with this session. */
  get isEmpty(): boolean {
    return this.#backed.size === 0
  }

  /** Asks for backups of the locks that the session had at the last look, too. */
  look(now: Instant): void {
    if (now < this.#lookAt) return
    this.#lookAt = now + this.#pauseMs
    this.young.onLook()
    const { held, pending, put } = this.#services
    const isTooMany = Math.max(held.size, pending.size) > this.#backupsMax
    const all = isTooMany || held.size === this.#backed.size ? NONE : held.keys()
    const locks = all.filter((lock) => !this.#backed.has(lock))
    const due = this.#choose(locks.filter((lock) => this.#seen.has(lock)))
    this.#seen = new Set(locks)
    this.#idleLooks = this.isEmpty ? this.#idleLooks + 1 : 0
    const isStuck = this.#isSecondStuck()
    const isIdle = this.#hasSecond && this.#idleLooks > IDLE_LOOKS
    if (isStuck || (isIdle && due.length === 0)) put({ kind: 'second-session', wish: 'close' })
    else this.#ask(due)
    this.#lookAtWaits()
  }

  /** Call this with each tick. Asks for the early backups that are due, unless the session's locks are moving. */
  backUpYoung(isMoving: boolean, now: Instant): void {
    if (now < (this.young.deadline ?? Number.POSITIVE_INFINITY)) return
    const { held, pending } = this.#services
    const isTooMany = Math.max(held.size, pending.size) > Math.min(HURRY_MAX, this.#backupsMax)
    const all = isMoving || isTooMany ? NONE : held.keys()
    const locks = all.filter((lock) => !this.#backed.has(lock) && !this.#resting.has(lock))
    this.#ask(this.#choose(this.young.takeDue(locks, now)))
  }

  #ask(locks: readonly number[]): void {
    if (locks.length === 0) return
    const { put } = this.#services
    put(this.#hasSecond ? { kind: 'back-up', locks } : { kind: 'second-session', wish: 'open' })
  }

  /**
   * Asks the program to find another node when a request has waited at two looks. A request keeps its place only if it moves
   * soon after its node begins to leave.
   */
  #lookAtWaits(): void {
    const { pending, put } = this.#services
    if (this.#waiting === 'told') return
    if (this.#waiting !== undefined && pending.has(this.#waiting)) {
      this.#waiting = 'told'
      put({ kind: 'second-session', wish: 'find' })
    } else this.#waiting = pending.values().find(({ call }) => call.kind === 'request')?.call.call
  }

  /** Asks for backups of these locks and of those above them, without waiting for a look. The session may hold any number of others. */
  hurry(wanted: readonly number[]): void {
    const { held, pending } = this.#services
    if (pending.size > Math.max(HURRY_MAX, this.#backupsMax)) return
    const room = Math.max(0, this.#backupsMax - this.#backed.size)
    const first = wanted.filter((lock) => !this.#backed.has(lock)).slice(0, room)
    const paths = first.flatMap((lock) => [...this.#above(held.get(lock)), lock])
    const locks = paths.filter((one) => held.has(one))
    for (const one of locks) this.#resting.delete(one)
    this.#ask(this.#choose(locks, locks.length))
  }

  /**
   * True when a call or a grant waits for the second node although the first node keeps extending the trust. Without such extensions the
   * first node may be a failed master, and the program needs its backups. The first pong does not count, because it may report
   * a renewal from before the failure.
   */
  #isSecondStuck(): boolean {
    const what = this.#backed.firstWaiting ?? this.#grants.values().next().value?.[0]
    if (this.#heldBack?.what !== what) this.#heldBack = what && { what, trusts: [] }
    const until = this.#services.trust.promisedUntil
    const trusts = this.#heldBack?.trusts ?? []
    if (trusts.length < 2) trusts.push(until)
    return until > (trusts[1] ?? until) + this.#pauseMs / 2
  }

  /** The locks that should get a backup now. A backup needs that of its parent, so give the locks oldest first. */
  #choose(locks: readonly number[], most = ASKED_MAX): readonly number[] {
    if (locks.length === 0) return NONE
    const { held, pending } = this.#services
    const busy = locksOf(pending.each(), this.#queued)
    const due: number[] = []
    for (const lock of locks) {
      if (due.length === most) break
      if (busy.has(lock)) continue
      const above = this.#above(held.get(lock))
      if (!above.every((one) => this.#backed.keeps(one)) || !this.#isDue(lock)) continue
      due.push(lock)
      if (this.#hasSecond) this.#backed.add(lock, above)
    }
    return due
  }

  /** The locks above that of a listener, from the top. */
  #above(listener: LockListener | undefined): readonly number[] {
    const parent = listener?.parentNumber
    return parent === undefined ? NONE : [...this.#above(this.#services.held.get(parent)), parent]
  }

  #isDue(lock: number): boolean {
    if (this.#backed.has(lock)) return false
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
  onSecond(isOpen: boolean, now: Instant): void {
    this.#hasSecond = isOpen
    if (isOpen) {
      this.young.onSecondOpen(now)
      return
    }
    // The next second session gets the quick tries anew.
    this.#resting.clear()
    for (const lock of this.#grants.keys()) this.#free(lock)
    for (const call of this.#backed.clear().calls) this.#services.send(call)
  }

  /** True when the call has to wait until a backup has gone. */
  holdsBack(asked: Asked): boolean {
    if (this.isEmpty) return false
    if (!isOfLock(asked)) return this.#backed.holdsBackPlain(asked.call)
    const { call, listener } = asked
    return this.#backed.holdsBack(call, this.#above(listener), listener?.resource?.name)
  }

  /** A conversion may wait for long, so its lock gets a backup again, as a new lock does. */
  onQueued({ lock, call }: Event<'queued'>, now: Instant): void {
    this.#queued.set(lock, call)
    this.young.onGranted(lock, now)
  }

  /** A master notifies the backup of a converting lock only when the conversion waits for nothing else. */
  onBlocks(lock: number): void {
    const call = this.#queued.get(lock)
    if (call !== undefined && this.#services.pending.has(call)) this.#backed.drop(lock)
  }

  /** Ends the backup of a lock that has been converted. True when the event has to wait until that backup has gone (B1). */
  holdsBackEvent(event: LockEvent): boolean {
    const { lock } = event
    if (!this.#backed.has(lock)) return false
    const isConverted = isGranted(event) && this.#services.pending.has(event.call)
    const events = this.#grants.get(lock) ?? (isConverted ? [] : undefined)
    if (events === undefined) return false
    this.#grants.set(lock, [...events, event])
    this.#backed.drop(lock)
    return true
  }

  #free(lock: number): void {
    this.#freed.push(...(this.#grants.get(lock) ?? []))
    this.#grants.delete(lock)
  }

  /** The events that `holdsBackEvent` has kept, and that need not wait any more. */
  takeFreed(): readonly LockEvent[] {
    return this.#freed.splice(0)
  }

  /** These locks have no backup now. */
  onNone(locks: readonly number[]): void {
    for (const lock of locks) {
      if (this.#backed.keeps(lock)) this.#rest(lock)
      this.#backed.remove(lock)
      this.#free(lock)
    }
  }

  /**
   * The session does not have this lock any more. Its backup goes in its turn (B2). The unlock of a backup marks the
   * value as not valid when the lock itself was lost.
   */
  left(lock: number): void {
    if (this.isEmpty && this.#resting.size + this.#queued.size === 0) return
    this.#resting.delete(lock)
    this.#queued.delete(lock)
    this.#backed.drop(lock)
  }

  /** The session has ended, and its locks are lost. */
  end(): void {
    const { locks } = this.#backed.clear()
    if (locks.length > 0) this.#services.put({ kind: 'drop-backups', locks, isLost: true })
  }
}

const NONE: readonly number[] = []

/** The locks that have a pending call other than their queued conversion. */
function locksOf(calls: readonly Asked[], queued: ReadonlyMap<number, number>): Set<number> {
  return new Set(
    calls.flatMap(({ call }) =>
      'lock' in call && queued.get(call.lock) !== call.call ? [call.lock] : [],
    ),
  )
}
