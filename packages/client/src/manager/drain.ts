/**
 * The wait of `close`. *Work* is a task, or a lock in use in a mode above NL.
 *
 * A drain polls, so calls pay nothing for it before it begins. It waits for all work, also for what it has let
 * begin. So a wrong verdict on a call may fail that call or prolong the drain, but unlocks nothing early.
 *
 * Invariant: without `drainMs` the session outlasts all work. `close` may return before some of it has ended: the
 * callbacks in whose async context it was called, and after `LIFELONG_MS` the locks that may be held for life.
 */
import type { Instant, Millis } from '@holdfast/primitives'
import { visible } from '@holdfast/primitives/internal'
import { delay } from '@holdfast/transport/timers'
import type { CallWatcher } from '../base/call-watcher.ts'
import { SessionClosedError, textOfResource } from '../base/errors.ts'
import { nextStop, type Stop } from '../base/stop-signals.ts'
import { timeoutClock } from '../base/waiting.ts'
import { partsOf } from '../lock/joint-lock.ts'
import type { KeptLock } from '../lock/kept-locks.ts'
import type { Lock } from '../lock/lock.ts'
import type { LockRecord } from '../lock/lock-record.ts'
import { type RunningTasks, type Task, tasksAround } from '../session/running-tasks.ts'
import type { Session } from '../session/session.ts'

/** Marks the options of a recipe's call that starts no new work. */
export const DESPITE_DRAIN: unique symbol = Symbol.for('holdfast.despiteDrain')

const POLL_MS = 20
const WARN_AFTER_MS = 5_000
/** How long a callback may take to end if its locks were lost before the drain: with `drainMs`, and without. */
const LOST_WORK_MS = { limited: 250, unlimited: 10_000 }
/** How long `close` waits for a signalled lock that may be held for life: one without a callback, or a Web Lock. */
const LIFELONG_MS = 5_000
const NAMED_MAX = 5
const STILL_WAITING = `work still runs 5 s after close().
Its locks stay until it has ended. Let the work stop at its lock's signal.
The work holds:`

/** How a drain treats running work. */
export interface DrainRules {
  /** When the locks are freed, whatever runs. */
  readonly limitMs: Millis
  /** With false the work learns nothing before the limit. */
  readonly signalsWork: boolean
  /** With true a Web Lock is awaited as any callback is. */
  readonly awaitsWebLocks?: true
}

/** What a wait leaves out. */
interface Skipped {
  readonly callers?: boolean
  readonly lifelong?: boolean
}

interface Host {
  readonly tasks: RunningTasks
  readonly watcher: CallWatcher
  readonly sessions: readonly Session[]
  readonly awaitsWork: boolean
}

export class Drain {
  /** The lock handles that a drain does not wait for. */
  readonly ignored: WeakSet<object> = new WeakSet()
  /** The lock handles of jobs that nobody would repeat. Such a job gets no signal, nor do the locks that it takes. */
  readonly finishing: WeakSet<object> = new WeakSet()
  /** The lock handles of Web Locks. Code for browsers knows no signal, and leads by a callback that never ends. */
  readonly webLocks: WeakSet<object> = new WeakSet()
  /** The owners that had a lock when the drain began. */
  readonly owners: Set<string> = new Set()
  hasBegun = false
  /** True once `close` has returned before the unlock of a lock that may be held for life. */
  isUnrefed = false
  isOver = false
  readonly #host: Host
  readonly #stop: Readonly<Stop> = nextStop()
  readonly #begun = new AbortController()
  /** The locks that belonged to no task when the drain began. */
  #acquired: readonly LockRecord[] = []
  /** The locks of tasks. A recipe may still use one after its callback. */
  readonly #ofTasks = new Set<LockRecord>()
  /** The tasks in whose async context `close` was called, and their locks. */
  readonly #ofCallers = new WeakSet<object>()
  /** The tasks whose locks were lost when the drain began. */
  #lostTasks: ReadonlySet<Task> = new Set()
  #signalledAt: Instant = Infinity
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

  /** With false, a lock that belongs to no callback is freed with the session. */
  awaitsAcquired({ signalsWork }: DrainRules): boolean {
    return !signalsWork || this.#stop.hadOtherListener !== undefined
  }

  /**
   * Resolves with true when no work is left, at the limit, or when the session has ended. Resolves with false when it
   * leaves work behind. Callers skip each other, too, or two of them would wait for each other.
   */
  async wait(rules: DrainRules, since: Instant, callers: readonly Task[] = []): Promise<boolean> {
    for (const task of callers)
      for (const own of [task, ...handlesOf(task)]) this.#ofCallers.add(own)
    if (!this.hasBegun) this.#begin(rules)
    for (let waitedMs = 0; waitedMs < rules.limitMs && !this.isOver;) {
      this.#watchWork(rules)
      await delay(POLL_MS)
      waitedMs = timeoutClock.now() - since
      const lifelong = rules.signalsWork && timeoutClock.now() >= this.#signalledAt + LIFELONG_MS
      // Otherwise a lock that is never released would let new work begin right before the limit, or for ever.
      if (lifelong || waitedMs > rules.limitMs / 2) this.#acquired = []
      if (!this.#hasWork(rules, since, { callers: callers.length > 0, lifelong }))
        return !this.#hasWork(rules, since)
    }
    return true
  }

  /** Waits for what `wait` has left, and then for `end`. Meanwhile only the program's calls keep the process alive. */
  async linger(
    rules: DrainRules,
    since: Instant,
    { unref, end }: { unref(): void; end(): Promise<void> },
  ): Promise<void> {
    const hasWork = (): boolean => !this.isOver && this.#hasWork(rules, since)
    const stayIfNeeded = (): void => {
      if (!hasWork() || this.#hasCalls) void delay(POLL_MS)
    }
    this.isUnrefed = true
    process.on('beforeExit', stayIfNeeded)
    while (hasWork()) {
      this.#watchWork(rules)
      // A failover opens new connections.
      unref()
      await delay(POLL_MS, undefined, { ref: false })
    }
    await end().finally(() => process.off('beforeExit', stayIfNeeded))
  }

  /** A request of `enqueue` does not count, because it may wait for ever. */
  get #hasCalls(): boolean {
    const { watcher, sessions } = this.#host
    const open = sessions.flatMap(({ machine }) => [...machine.ledger.calls.each()])
    return !watcher.all().next().done || open.some(({ asked }) => asked.call.kind !== 'request')
  }

  #hasWork(rules: DrainRules, since: Instant, skipped: Skipped = {}): boolean {
    const lostMs = LOST_WORK_MS[rules.signalsWork ? 'unlimited' : 'limited']
    const waitsForLost = timeoutClock.now() - since < lostMs
    const isSkipped = (lock: LockRecord): boolean =>
      skipped.lifelong === true && this.#mayBeLifelong(lock, rules)
    const isCaller = (one: object): boolean => skipped.callers === true && this.#ofCallers.has(one)
    for (const task of this.#host.tasks.all()) {
      if (isCaller(task) || handlesOf(task).some(isSkipped)) continue
      if (waitsForLost || !this.#lostTasks.has(task) || isKeptFor(task)) return true
    }
    for (const lock of this.#awaited(rules))
      if (!isSkipped(lock) && ![lock, ...tasksAround(lock.caller)].some(isCaller)) return true
    // The end of the session would free a lost lock from `acquire`, which its node keeps for the work.
    return (
      rules.signalsWork && this.awaitsAcquired(rules) && !skipped.lifelong && this.#host.awaitsWork
    )
  }

  #mayBeLifelong(lock: LockRecord, { awaitsWebLocks }: DrainRules): boolean {
    if (this.webLocks.has(lock)) return !awaitsWebLocks
    return !this.#ofTasks.has(lock) && !this.finishing.has(lock)
  }

  #watchWork(rules: DrainRules): void {
    const tasks = this.#host.tasks.all()
    for (const lock of tasks.flatMap(handlesOf)) this.#ofTasks.add(lock)
    if (rules.signalsWork) {
      this.#signalledAt = Math.min(this.#signalledAt, timeoutClock.now())
      this.#signalWork(rules, tasks)
      this.#failLongWaits()
    }
    if (timeoutClock.now() < this.#warnAt) return
    this.#warnAt = Infinity
    const names = Array.from(this.#awaited(rules), ({ resource }) => textOfResource(resource))
    const more = names.length > NAMED_MAX ? [`and ${names.length - NAMED_MAX} more`] : []
    const detail = [...names.slice(0, NAMED_MAX).map(visible), ...more].join('\n') || 'lost locks'
    process.emitWarning(STILL_WAITING, { type: 'HoldfastCloseWarning', detail })
  }

  /** Invariant: a job that nobody would repeat is not asked to stop, by any lock that it works under. */
  #signalWork(rules: DrainRules, tasks: readonly Task[]): void {
    // A cache has its lock from before the job.
    const spared = new Set(tasks.filter((task) => this.#isFinishing(task)).flatMap(handlesOf))
    for (const lock of this.#awaited(rules)) {
      if (spared.has(lock) || this.finishing.has(lock) || this.#isFinishing(lock.caller)) continue
      lock.askToStop(this.signal.reason)
    }
  }

  #isFinishing(innermost: Task | undefined): boolean {
    return tasksAround(innermost)
      .flatMap(handlesOf)
      .some((lock) => this.finishing.has(lock))
  }

  /** A job that must finish waits as it would without `close`, unless a caller of `close` may have what it wants. */
  mayWaitLong(caller: Task | undefined): boolean {
    if (!this.#isFinishing(caller)) return false
    return !this.#host.tasks.all().some((task) => this.#ofCallers.has(task))
  }

  /** Signalled work may still take further locks, but a deadlock among those must not keep it from ending. */
  #failLongWaits(): void {
    const { calls, at } = this.#waiting
    if (timeoutClock.now() < at + WARN_AFTER_MS) return
    const waiting = [...this.#host.watcher.all()]
    this.#waiting = { calls: new Set(waiting), at: timeoutClock.now() }
    for (const call of waiting) if (calls.has(call)) call.onLongDrain?.()
  }

  *#awaited(rules: DrainRules): Generator<LockRecord, void> {
    for (const lock of this.#ofTasks)
      if (!lock.isUnlocked && !lock.lostError() && !this.ignored.has(lock)) yield lock
    if (!this.awaitsAcquired(rules)) return
    for (const lock of this.#locks()) if (!this.#ofTasks.has(lock) || lock.lostError()) yield lock
  }

  /** Work under `acquire` is no task, so nothing shows its calls. Any `acquire` of another name may be one. */
  mayBeNested(name: string, space: string): boolean {
    return this.#acquired.some(
      ({ held, resource }) => held && (resource.name !== name || resource.space !== space),
    )
  }

  #begin(rules: DrainRules): void {
    this.hasBegun = true
    this.#warnAt = timeoutClock.now() + WARN_AFTER_MS
    this.#lostTasks = new Set(this.#host.tasks.all().filter(hasLostAll))
    const ofTasks = new Set(this.#host.tasks.all().flatMap(handlesOf))
    const locks = this.awaitsAcquired(rules) ? [...this.#locks()] : [...ofTasks]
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
