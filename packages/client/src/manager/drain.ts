/**
 * The wait of `close`. *Work* is a task, or a lock in use in a mode above NL.
 *
 * A drain polls, so calls pay nothing for it before it begins. It waits for all work, also for what it has let
 * begin. So a wrong verdict on a call may fail that call or prolong the drain, but unlocks nothing early.
 */
import type { Instant, Millis } from '@holdfast/primitives'
import { visible } from '@holdfast/primitives/internal'
import { delay } from '@holdfast/transport/timers'
import type { CallWatcher } from '../base/call-watcher.ts'
import { SessionClosedError, textOfResource } from '../base/errors.ts'
import { timeoutClock } from '../base/waiting.ts'
import { partsOf } from '../lock/joint-lock.ts'
import type { KeptLock } from '../lock/kept-locks.ts'
import type { Lock } from '../lock/lock.ts'
import type { LockRecord } from '../lock/lock-record.ts'
import { awaitingAmong, type RunningTasks, type Task } from '../session/running-tasks.ts'
import type { Session } from '../session/session.ts'

/** Marks the options of a recipe's call that starts no new work. */
export const DESPITE_DRAIN: unique symbol = Symbol.for('holdfast.despiteDrain')

const POLL_MS = 20
const WARN_AFTER_MS = 5_000
/** How long a callback may take to end if its locks were lost before the drain: with `drainMs`, and without. */
const LOST_WORK_MS = { limited: 250, unlimited: 10_000 }
const NAMED_MAX = 5
const STILL_WAITING = `close() waits for running work.
Its locks stay until it has ended. Let the work stop at its lock's signal.
The work holds:`

/** How a drain treats running work. */
export interface DrainRules {
  /** When the locks are freed, whatever runs. */
  readonly limitMs: Millis
  /** With false the work learns nothing before the limit. */
  readonly signalsWork: boolean
  /** With false, a lock that belongs to no callback is freed with the session. */
  readonly awaitsAcquired: boolean
}

interface Host {
  readonly tasks: RunningTasks
  readonly watcher: CallWatcher
  readonly sessions: readonly Session[]
}

export class Drain {
  /** The lock handles that a drain does not wait for. */
  readonly ignored: WeakSet<object> = new WeakSet()
  readonly finishing: WeakSet<object> = new WeakSet()
  /** The owners that had a lock when the drain began. */
  readonly owners: Set<string> = new Set()
  hasBegun = false
  isOver = false
  readonly #host: Host
  readonly #begun = new AbortController()
  /** The locks that belonged to no task when the drain began. */
  #acquired: readonly LockRecord[] = []
  /** The locks of tasks. A recipe may still use one after its callback. */
  readonly #ofTasks = new Set<LockRecord>()
  /** The tasks that await `close`, and their locks. */
  readonly #ofCallers = new WeakSet<object>()
  /** The tasks whose locks were lost when the drain began. */
  #lostTasks: ReadonlySet<Task> = new Set()
  #warnAt: Instant = Infinity
  /** The calls that were waiting at the last look. */
  #waiting = { calls: new Set<object>(), at: -Infinity }

  constructor(host: Host) {
    this.#host = host
  }

  /** Aborts when the drain begins. */
  get signal(): AbortSignal {
    return this.#begun.signal
  }

  /**
   * Resolves with true when no work is left, at the limit, or when the session has ended. A callback that awaits
   * `close` cannot end before it. So with `skipsCallers` it resolves with false when only those are left.
   */
  async wait(rules: DrainRules, since: Instant, skipsCallers: boolean): Promise<boolean> {
    if (!this.hasBegun) this.#begin(rules)
    for (let waitedMs = 0; waitedMs < rules.limitMs && !this.isOver;) {
      this.#watchWork(rules)
      await delay(POLL_MS)
      waitedMs = timeoutClock.now() - since
      const waitsForLost = waitedMs < LOST_WORK_MS[rules.signalsWork ? 'unlimited' : 'limited']
      const tasks = this.#host.tasks
        .all()
        .filter((one) => waitsForLost || !this.#lostTasks.has(one) || isKeptFor(one))
      if (!this.#hasWork(tasks, rules, skipsCallers)) return tasks.length === 0
      // Otherwise a lock that is never released would let new work begin right before the limit.
      if (waitedMs > rules.limitMs / 2) this.#acquired = []
    }
    return true
  }

  /** Call this after an `await`, so that the stack leads to the callers of `close`. */
  #hasWork(tasks: readonly Task[], rules: DrainRules, skipsCallers: boolean): boolean {
    for (const task of skipsCallers ? awaitingAmong(tasks) : [])
      for (const own of [task, ...handlesOf(task)]) this.#ofCallers.add(own)
    const isWork = (one: object): boolean => !(skipsCallers && this.#ofCallers.has(one))
    if (tasks.some(isWork)) return true
    for (const lock of this.#awaited(rules)) if (isWork(lock)) return true
    return false
  }

  #watchWork(rules: DrainRules): void {
    for (const lock of this.#host.tasks.all().flatMap(handlesOf)) this.#ofTasks.add(lock)
    for (const lock of rules.signalsWork ? this.#awaited(rules) : [])
      lock.askToStop(this.signal.reason)
    if (rules.signalsWork) this.#failLongWaits()
    if (timeoutClock.now() < this.#warnAt) return
    this.#warnAt = Infinity
    const names = Array.from(this.#awaited(rules), ({ resource }) => textOfResource(resource))
    const more = names.length > NAMED_MAX ? [`and ${names.length - NAMED_MAX} more`] : []
    const detail = [...names.slice(0, NAMED_MAX).map(visible), ...more].join('\n') || 'lost locks'
    process.emitWarning(STILL_WAITING, { type: 'HoldfastCloseWarning', detail })
  }

  /** Signalled work may still take further locks, but a deadlock among those must not keep it from ending. */
  #failLongWaits(): void {
    const { calls, at } = this.#waiting
    if (timeoutClock.now() < at + WARN_AFTER_MS) return
    const waiting = [...this.#host.watcher.all()]
    this.#waiting = { calls: new Set(waiting), at: timeoutClock.now() }
    for (const call of waiting) if (calls.has(call)) call.onLongDrain?.()
  }

  #awaited({ awaitsAcquired }: DrainRules): Iterable<LockRecord> {
    if (awaitsAcquired) return this.#locks()
    const isLeft = (lock: LockRecord): boolean => !lock.isUnlocked && !lock.lostError()
    return [...this.#ofTasks].filter((lock) => isLeft(lock) && !this.ignored.has(lock))
  }

  /** Work under `acquire` is no task, so nothing shows its calls. Any `acquire` of another name may be one. */
  mayBeNested(name: string, space: string): boolean {
    return this.#acquired.some(
      ({ held, resource }) => held && (resource.name !== name || resource.space !== space),
    )
  }

  #begin({ awaitsAcquired }: DrainRules): void {
    this.hasBegun = true
    this.#warnAt = timeoutClock.now() + WARN_AFTER_MS
    this.#lostTasks = new Set(this.#host.tasks.all().filter(hasLostAll))
    const ofTasks = new Set(this.#host.tasks.all().flatMap(handlesOf))
    const locks = awaitsAcquired ? [...this.#locks()] : [...ofTasks]
    this.#acquired = locks.filter((lock) => !ofTasks.has(lock))
    for (const { owner } of locks) if (owner !== undefined) this.owners.add(owner)
    for (const call of this.#host.watcher.all()) call.onDrain?.()
    this.#begun.abort(new SessionClosedError({ reason: 'asked' }))
  }

  *#locks(): Generator<LockRecord, void> {
    for (const { machine } of this.#host.sessions)
      for (const { listener } of machine.ledger.locks.each()) {
        const holder = listener as LockRecord | KeptLock | undefined
        const lock = holder && 'use' in holder ? holder.use : holder
        if (lock?.mode && lock.lastMode !== 'NL' && !this.ignored.has(lock)) yield lock
      }
  }
}

function hasLostAll(task: Task): boolean {
  const locks = handlesOf(task)
  return locks.length > 0 && locks.every((lock) => lock.lostError() !== undefined)
}

/** For one lease a lost lock may be kept for its work, and the end of the session would free it. */
function isKeptFor(task: Task): boolean {
  return handlesOf(task).some((lock) => lock.isInUse || lock.home.machine.awaitsWork)
}

function handlesOf({ locks }: Task): readonly LockRecord[] {
  return locks
    .flatMap((lock) => partsOf(lock as Lock))
    .flatMap(({ handle }) => (handle as LockRecord) ?? [])
}
