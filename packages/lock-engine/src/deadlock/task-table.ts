/**
 * What this node's sessions have reported about their tasks. The reports are soft state: clients repeat them, so
 * neither a failover nor a takeover has to carry them.
 */
import type { Instant, Millis } from '@holdfast/primitives'
import { iterateBounded } from '@holdfast/primitives/internal'
import type { HeldLock } from '../holder/lock.ts'
import type { LockRegistry } from '../holder/registry.ts'
import { type TaskWait, taskLimits } from '../model/task-wait.ts'
import type { LockVersion, TaskCall, TaskSession } from '../protocol/waits.ts'
import type { Incremental } from './graph.ts'

/** A report that is not repeated expires, because its withdrawal may have been lost. */
const expiryMs: Millis = 3_000
/** The interval of searches while a call may be a victim. */
const searchMs: Millis = 400
/** How many of a session's oldest reports each new one checks for removal. */
const prunedPerReport = 2

interface Report extends TaskWait {
  readonly version: number
  readonly until: Instant
}

interface SessionReports {
  readonly program: string
  readonly until: Instant
  /** By the session's lock numbers, the least recently repeated first. */
  readonly reports: Map<number, Report>
}

export class TaskTable {
  /** When this node next asks for a search. */
  dueAt: Instant | undefined
  readonly #clock: { readonly now: Instant }
  readonly #registry: LockRegistry
  readonly #sessions = new Map<number, SessionReports>()
  #searchUntil: Instant = 0
  #versions = 0

  constructor(clock: { readonly now: Instant }, registry: LockRegistry) {
    this.#clock = clock
    this.#registry = registry
  }

  note({ session, program, waits }: TaskSession & { readonly waits: readonly TaskWait[] }): void {
    if (!this.#registry.sessions.has(session)) return
    const until = this.#clock.now + expiryMs
    const reports = this.#sessions.get(session)?.reports ?? new Map<number, Report>()
    this.#sessions.set(session, { program, until, reports })
    for (const wait of waits) {
      const report = { ...wait, until, version: this.#versionOf(wait, reports.get(wait.lock)) }
      reports.delete(wait.lock)
      this.#prune(session, reports)
      const isFull = reports.size === taskLimits.perSessionMax
      if (isFull || wait.holds.length === 0 || !this.#waitingLock(session, report)) continue
      reports.set(wait.lock, report)
      if (!wait.mayFail) continue
      this.#searchUntil = until
      this.dueAt ??= this.#clock.now
    }
  }

  #versionOf({ call, holds, proven }: TaskWait, known: Report | undefined): number {
    if (known?.call === call && known.proven === proven && known.holds.join() === holds.join())
      return known.version
    this.#versions += 1
    return this.#versions
  }

  #prune(session: number, reports: Map<number, Report>): void {
    for (const report of iterateBounded(reports.values(), prunedPerReport))
      if (!this.#waitingLock(session, report)) reports.delete(report.lock)
  }

  /** The lock of the reported call, while that call waits and the report is valid. */
  #waitingLock(session: number, { call, lock, until }: Report): HeldLock | undefined {
    const held = this.#registry.lockOf(session, lock)
    const isWaiting = held?.pending?.call === call && !held.cancel && !held.unlock
    return isWaiting && this.#clock.now < until ? held : undefined
  }

  forget(session: number): void {
    this.#sessions.delete(session)
  }

  /** True once for each search that is due. */
  takeDue(now: Instant): boolean {
    if (this.dueAt === undefined || now < this.dueAt) return false
    this.dueAt = now + searchMs < this.#searchUntil ? now + searchMs : undefined
    return true
  }

  reportOf(session: number, lock: number): Report | undefined {
    const report = this.#sessions.get(session)?.reports.get(lock)
    return report && this.#waitingLock(session, report) && report
  }

  isUnchanged({ lock, version }: LockVersion): boolean {
    const held = this.#registry.locks.get(lock)
    return held !== undefined && this.reportOf(held.session, held.sessionLock)?.version === version
  }

  /** Each session that reports, followed by its calls. */
  *read(): Incremental<TaskSession | TaskCall> {
    const all = iterateBounded(this.#sessions.entries(), this.#sessions.size)
    for (const [session, { program, until, reports }] of all) {
      if (this.#clock.now >= until) {
        yield void this.forget(session)
        continue
      }
      yield { session, program }
      for (const report of [...reports.values()]) {
        const { number: lock = 0, sentTo: master } = this.#waitingLock(session, report) ?? {}
        const { version, holds, proven = holds.length, mayFail } = report
        yield master === undefined
          ? undefined
          : { lock, master, program, version, holds, proven, mayFail }
      }
    }
  }
}
