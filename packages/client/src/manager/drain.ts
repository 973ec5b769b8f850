/**
 * The wait of `close({ drainMs })`. *Work* is a task, or a lock in use in a mode above NL.
 *
 * A drain polls, so calls pay nothing for it before it begins. It waits for all work, also for what it has let
 * begin. So a wrong verdict on a call may fail that call or prolong the drain, but unlocks nothing early.
 */
import { delay } from '@holdfast/transport/timers'
import type { CallWatcher } from '../base/call-watcher.ts'
import { SessionClosedError } from '../base/errors.ts'
import { timeoutClock } from '../base/waiting.ts'
import type { KeptLock } from '../lock/kept-locks.ts'
import type { LockRecord } from '../lock/lock-record.ts'
import { awaitingAmong, type RunningTasks, type Task } from '../session/running-tasks.ts'
import type { Session } from '../session/session.ts'

/** Marks the options of a recipe's call that starts no new work. */
export const DESPITE_DRAIN: unique symbol = Symbol.for('holdfast.despiteDrain')

const POLL_MS = 20

interface Host {
  readonly tasks: RunningTasks
  readonly watcher: CallWatcher
  readonly sessions: readonly Session[]
}

export class Drain {
  /** The tasks and lock handles that a drain does not wait for. */
  readonly ignored: WeakSet<object> = new WeakSet()
  /** The owners that had a lock when the drain began. */
  readonly owners: Set<string> = new Set()
  hasBegun = false
  isCancelled = false
  readonly #host: Host
  readonly #begun = new AbortController()
  /** The locks that belonged to no task when the drain began. */
  #acquired: readonly LockRecord[] = []

  constructor(host: Host) {
    this.#host = host
  }

  /** Aborts when the drain begins. */
  get signal(): AbortSignal {
    return this.#begun.signal
  }

  /** Resolves when no work is left, after `limitMs`, or when it is cancelled. */
  async wait(limitMs: number): Promise<void> {
    const since = timeoutClock.now()
    if (!this.hasBegun) this.#begin()
    for (let waitedMs = 0; waitedMs < limitMs && !this.isCancelled; ) {
      await delay(POLL_MS)
      const tasks = this.#host.tasks.all()
      // A callback that awaits `close` cannot end before it.
      for (const task of awaitingAmong(tasks))
        for (const own of [task, ...handlesOf(task)]) this.ignored.add(own)
      if (tasks.every((task) => this.ignored.has(task)) && this.#locks().next().done) return
      waitedMs = timeoutClock.now() - since
      // Otherwise a lock that is never released would let new work begin right before the limit.
      if (waitedMs > limitMs / 2) this.#acquired = []
    }
  }

  /** Work under `acquire` is no task, so nothing shows its calls. Any `acquire` of another name may be one. */
  mayBeNested(name: string, space: string): boolean {
    return this.#acquired.some(
      ({ held, resource }) => held && (resource.name !== name || resource.space !== space),
    )
  }

  #begin(): void {
    this.hasBegun = true
    const ofTasks = new Set(this.#host.tasks.all().flatMap(handlesOf))
    const locks = [...this.#locks()]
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

function handlesOf({ locks }: Task): readonly object[] {
  return locks.flatMap(({ handle }) => handle ?? [])
}
