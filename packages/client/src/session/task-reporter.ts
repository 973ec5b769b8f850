/**
 * Tells the nodes which locks the task of each waiting call holds. It polls, so a call that ends soon costs nothing. It
 * also repeats its reports, so they need no acknowledgement, and reach the next node after a failover.
 */
import { type TaskWait, taskLimits } from '@holdfast/lock-engine/internal'
import type { Instant, Millis } from '@holdfast/primitives'
import type { AskedOfLock, RoutedSession } from '@holdfast/session/internal'
import { clearTimeout, setTimeout } from '@holdfast/transport/timers'
import type { ClusterOptions } from './cluster-options.ts'
import {
  asDependencyOf,
  type Blocked,
  inferredWait,
  type Resolve,
  type RunningTasks,
  type Task,
} from './running-tasks.ts'

/** Who waits for a call: the tasks that await this promise, or a thread of an agent's program. */
export type Waiter = Resolve | Thread

interface Thread extends Pick<Task, 'inferredSince'> {
  /** The numbers of its locks. */
  readonly holds: readonly number[]
}

interface Host {
  readonly tasks: RunningTasks
  readonly sessions: readonly { readonly machine: RoutedSession }[]
  step(input: (now: Instant) => void): void
}

/** A call of the ledger that has a waiter. */
interface Wait {
  readonly asked: AskedOfLock & { readonly waiter: Waiter }
}

interface Held {
  readonly number: number
  readonly isBlocking?: boolean
}

interface Plan {
  /** How many calls the session had sent at the last poll. */
  readonly sentTotal: number
  /** The calls whose turn is still to come. */
  readonly round: { readonly asked: object }[]
  /** The calls that the next poll traces, if they still wait. */
  readonly chosen: readonly number[]
}

interface SessionState extends Plan {
  /** By call. */
  readonly reports: ReadonlyMap<number, TaskWait>
}

const POLL_MS: Millis = 250
const POLLS_PER_REPEAT = 3
/** Besides the reported calls, a poll traces this many of a session's newest ones, and as many of the others in turn. */
const TRACES_MAX = 256
/** Beyond so many newer reports, a call is reported only if its task is known to block another call. */
const HARMLESS_MAX = 512
const NO_STATE: SessionState = { sentTotal: 0, round: [], chosen: [], reports: new Map() }

export class TaskReporter {
  readonly #host: Host
  readonly #mayFail: boolean
  readonly #states = new WeakMap<RoutedSession, SessionState>()
  /** The locks of each task, during a poll. */
  readonly #locks = new Map<Task, readonly Held[]>()
  #timer: NodeJS.Timeout | undefined
  #polls = 0

  constructor(host: Host, { detectDeadlocks = false }: ClusterOptions) {
    this.#host = host
    host.tasks.usesContext = detectDeadlocks
    this.#mayFail = detectDeadlocks
  }

  /** Call this for each call that has a waiter. */
  start(afterMs: Millis = POLL_MS): void {
    this.#timer ??= setTimeout(() => void this.#poll(), afterMs).unref()
    // A cluster for tests has no socket that would keep the process alive until the deadlock is found.
    if (this.#mayFail && this.#host.tasks.size > 0) this.#timer.ref()
  }

  /** The victim's task may no longer await its other calls, which must not cost a second victim. */
  onDeadlock(): void {
    this.stop()
    this.start(0)
  }

  stop(): void {
    clearTimeout(this.#timer)
    this.#timer = undefined
  }

  async #poll(): Promise<void> {
    this.#timer = undefined
    this.#polls += 1
    const all = await Promise.all(this.#host.sessions.map(({ machine }) => this.#read(machine)))
    this.#locks.clear()
    if (all.every(({ news }) => news.length === 0)) return
    this.#host.step((now) => {
      for (const { session, news } of all) session.reportTasks(news, now)
    })
  }

  async #read(
    session: RoutedSession,
  ): Promise<{ session: RoutedSession; news: readonly TaskWait[] }> {
    const last = this.#states.get(session) ?? NO_STATE
    const { calls } = session.ledger
    const plan = nextPlan(session, last)
    if (plan.chosen.length > 0 || calls.size > TRACES_MAX) this.start()
    const numbers = [...new Set([...last.reports.keys(), ...last.chosen])].sort((a, b) => b - a)
    const waits = numbers.flatMap((call) => calls.get(call) ?? []).filter(isWait)
    const found = await Promise.all(waits.map((wait) => this.#trace(wait)))
    const reports = new Map<number, TaskWait>()
    const [news, withdrawals]: [TaskWait[], TaskWait[]] = [[], []]
    for (const { isBlocking, ...report } of found) {
      const { call, holds } = report
      const known = last.reports.get(call)
      const hasRoom = reports.size < (isBlocking ? taskLimits.perSessionMax : HARMLESS_MAX)
      if (hasRoom && holds.length > 0) {
        reports.set(call, report)
        const isRepeated = this.#polls % POLLS_PER_REPEAT === 0
        if (isRepeated || !isSame(report, known)) news.push(report)
      } else if (known !== undefined) withdrawals.push({ ...report, holds: [] })
    }
    this.#states.set(session, { ...plan, reports })
    // Withdrawals go first, to make room at the node.
    return { session, news: withdrawals.concat(news) }
  }

  async #trace({ asked }: Wait): Promise<TaskWait & { readonly isBlocking: boolean }> {
    const [{ waiter }, { call, lock }] = [asked, asked.call]
    const { proven, inferred }: Blocked<Held> =
      typeof waiter === 'function' ? await this.#heldAbove(waiter) : heldByThread(waiter)
    const numbersOf = (some: readonly Held[]): readonly number[] =>
      [...new Set(some.map(({ number }) => number))].filter((one) => one !== lock)
    const all = proven.concat(inferred)
    const holds = numbersOf(all).slice(0, taskLimits.holdsMax)
    const isBlocking = all.some((held) => held.isBlocking)
    const report = { call, lock, holds, mayFail: this.#mayFail, isBlocking }
    return inferred.length === 0 ? report : { ...report, proven: numbersOf(proven).length }
  }

  async #heldAbove(resolve: Resolve): Promise<Blocked<Held>> {
    const { tasks } = this.#host
    if (tasks.size === 0) return { proven: [], inferred: [] }
    const { proven, inferred } = await asDependencyOf(resolve, () => tasks.blockedBy(resolve))
    return { proven: this.#heldBy(proven), inferred: this.#heldBy(inferred) }
  }

  #heldBy(tasks: readonly Task[]): readonly Held[] {
    return tasks.flatMap((task) => {
      const locks = this.#locks.get(task) ?? locksOf(task)
      this.#locks.set(task, locks)
      return locks
    })
  }
}

function heldByThread({ holds, inferredSince }: Thread): Blocked<Held> {
  const held = holds.map((number) => ({ number, isBlocking: true }))
  return inferredSince === undefined
    ? { proven: held, inferred: [] }
    : inferredWait(held, inferredSince)
}

function isSame({ holds, proven }: TaskWait, known: TaskWait | undefined): boolean {
  return holds.join() === known?.holds.join() && proven === known.proven
}

/** Lists the session's calls only once per round, so that a backlog does not make each poll longer. */
function nextPlan({ ledger }: RoutedSession, last: Plan): Plan {
  const { calls, sentTotal } = ledger
  const goesOn = last.round.length > 0 && last.round.length <= 2 * calls.size
  const round = goesOn && calls.size > TRACES_MAX ? last.round : [...calls.each()]
  const some = round.splice(-TRACES_MAX)
  for (const open of ledger.sentAfter(last.sentTotal)) if (some.push(open) === 2 * TRACES_MAX) break
  return { sentTotal, round, chosen: some.filter(isWait).map(({ asked }) => asked.call.call) }
}

function isWait<Open extends { readonly asked: object }>(open: Open): open is Open & Wait {
  const { call, waiter } = open.asked as Partial<Wait['asked']>
  if (waiter === undefined || (call?.kind !== 'request' && call?.kind !== 'convert')) return false
  return !call.noQueue && call.noDeadlockWait !== true
}

/** A report cannot name all locks of a large set, and only those that block a call can be on a cycle. */
function locksOf({ locks }: Task): readonly Held[] {
  const isLarge = locks.length > taskLimits.holdsMax / 2
  return locks
    .flatMap(({ handle }) => ((!isLarge || handle?.isBlocking) && handle?.held ? handle : []))
    .slice(0, taskLimits.holdsMax)
}
