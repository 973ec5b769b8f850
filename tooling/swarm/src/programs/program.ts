/**
 * A simulated user program. It connects, runs some jobs concurrently, closes its cluster, and starts over.
 */
import { type Cluster, type ClusterOptions, type ConnectOptions, connect } from '@holdfast/client'
import { TUNING } from '@holdfast/client/internal'
import type { Millis } from '@holdfast/primitives'
import type { Random } from '@holdfast/primitives/internal'
import { Violation } from '../checkers/checker.ts'
import { busyJobs, openingJobs } from './busy-jobs.ts'
import { sessionClockOf } from './clock-steps.ts'
import { closeOrDrain } from './drain.ts'
import { ABORT_REASON, type Job, type JobContext } from './jobs.ts'
import { currentProcess, type Process } from './process.ts'
import type { ProgramChecker } from './program-checker.ts'
import { delay, performance } from './virtual-system.ts'

type TunedOptions = ConnectOptions & Pick<ClusterOptions, 'limits'>

/** The errors that other programs cause by their locks. */
const CONFLICTS = ['LockDeniedError', 'LockTimeoutError', 'LockDeadlockError']
/** The errors that a fault may cause. Any other error is a bug. */
const LOSSES = ['LockLostError', 'SessionClosedError', 'ConnectError', 'NodeError']

/**
 * What becomes of a process. It stays to the end, finishes its jobs, closes its cluster early or during a
 * failover, is killed, or stalls.
 */
export type Fate =
  'stays' | 'finishes' | 'closes' | 'closes-in-failover' | 'killed' | 'stands-still'

export interface ProgramSetup {
  readonly name: string
  readonly jobs: readonly Job[]
  /** It runs these whichever of `jobs` it draws. */
  readonly alwaysJobs: readonly Job[]
  readonly fate: Fate
  /** If its fate is to stand still, it does so in synchronous steps of this length, with a few ms between them. */
  readonly stepMs: Millis | undefined
  readonly detectDeadlocks: boolean
  readonly checker: ProgramChecker
  readonly random: Random
  /** True when each process takes a persistent lock, and leaves it as an orphan. */
  readonly leavesOrphan: boolean
  /** True when each process begins with a burst of locks, and so opens links. */
  readonly isBusy: boolean
  start(): Process
  connect(options: TunedOptions): Promise<Cluster>
  kill(process: Process): void
  mayCut(process: Process): void
}

export class Program {
  /** The running jobs, each with its start time. */
  readonly #running = new Set<{ readonly job: Job; readonly since: number }>()
  readonly #setup: ProgramSetup
  readonly #jobs: readonly Job[]
  #isEnding = false

  constructor(setup: ProgramSetup) {
    const { jobs, random } = setup
    this.#setup = setup
    const drawn = Array.from({ length: random.pick([1, 3, 10]) }, () => random.pick(jobs))
    drawn.push(...setup.alwaysJobs)
    this.#jobs = setup.isBusy ? [...drawn, ...drawn, ...busyJobs] : drawn
  }

  get doing(): string {
    const jobs = [...this.#running].map(({ job, since }) => `${job.name} of ${Math.round(since)}`)
    return `${this.#setup.name} (${jobs.join(', ')})`
  }

  /** Resolves after `end`, when the program has closed its cluster. */
  async run(): Promise<void> {
    for (let pid = 1; !this.#isEnding; pid += 1) {
      const process = this.#setup.start()
      process.pid = pid
      const life = process.run(() => this.#live(process).catch(this.#checkError))
      await Promise.race([life, process.death.promise])
      this.#running.clear()
    }
  }

  end(): void {
    this.#isEnding = true
  }

  async #live(process: Process): Promise<void> {
    const { fate, checker, random } = this.#setup
    await delay(random.below(300))
    const cluster = await this.#setup.connect({
      name: process.program,
      detectDeadlocks: this.#setup.detectDeadlocks,
      onCallbackError: (error) => this.#checkError(error),
    })
    const mayCut = (): void => this.#setup.mayCut(process)
    const context = { process, cluster, checker, random, checkError: this.#checkError, mayCut }
    if (this.#setup.leavesOrphan) {
      const name = `${checker.expectedOrphans.size} of ${process.program}`
      await cluster.lockspace('bequests').acquire(name, { persistent: true })
      checker.expectedOrphans.set(name, process)
    }
    const isBrief = fate !== 'stays' && random.chance(1, 3)
    const until = performance.now() + (isBrief ? 3_000 : 100_000)
    const work = Promise.all(
      Array.from({ length: 1 + random.below(3) }, (_, at) => this.#work(context, until, at === 0)),
    )
    if (fate === 'stands-still') void this.#stallRepeatedly(process)
    await Promise.race([work, ...this.#earlyEnd(process)])
    checker.note(process.program, fate)
    if (fate === 'killed') return this.#setup.kill(process)
    process.isClosed = true
    await closeOrDrain(context)
    await work
  }

  #earlyEnd(process: Process): readonly Promise<unknown>[] {
    const { fate, random } = this.#setup
    const within = (ms: number): Promise<unknown> => delay(random.below(ms), 0, { ref: false })
    if (fate === 'closes-in-failover')
      return [process.observed.failover.promise.then(() => within(10))]
    return fate === 'closes' || fate === 'killed' ? [within(10_000)] : []
  }

  async #stallRepeatedly(process: Process): Promise<void> {
    const { checker, random, stepMs } = this.#setup
    let forMs = 0
    for (;;) {
      const restMs = stepMs === undefined ? random.below(8_000) : 1 + random.below(10)
      // The rest begins when the last stall has ended.
      await delay(forMs + restMs, 0, { ref: false })
      if (this.#isEnding || process.isClosed) return
      forMs = stepMs ?? random.below(random.pick([300, 3_000, 6_000, 20_000]))
      const isPause = stepMs === undefined && checker.mayPause && random.chance(1, 3)
      checker.noteStall(process, isPause ? 'pause' : 'block', forMs)
      process.stall(forMs, random.chance(1, 2))
      if (isPause && process.hasThread) process.thread.stall(forMs, true)
    }
  }

  async #work(context: JobContext, until: number, isFirst: boolean): Promise<void> {
    const { process, random } = context
    let first = isFirst && this.#setup.isBusy ? random.pick(openingJobs) : undefined
    while (!this.#isEnding && !process.isClosed && performance.now() < until) {
      const entry = { job: first ?? random.pick(this.#jobs), since: performance.now() }
      first = undefined
      this.#running.add(entry)
      const since = context.checker.now
      const checkError = (error: unknown): void => this.#checkError(error, since)
      await entry.job({ ...context, checkError }).catch(checkError)
      this.#running.delete(entry)
      await delay(random.below(random.pick([10, 300])))
    }
  }

  /** A violation is thrown where the program cannot catch it, so that the world ends at once. */
  readonly #checkError = (error: unknown, since?: number): void =>
    queueMicrotask(() => this.#assertExpected(error, since))

  #assertExpected(error: unknown, since: number | undefined): void {
    const { name, checker } = this.#setup
    const kind = error instanceof Error ? error.name : ''
    if (error instanceof Violation) throw error
    if (error === ABORT_REASON || CONFLICTS.includes(kind)) checker.note(name, 'gives up', kind)
    else if (kind === 'LockQuotaError' && checker.hasQuota) checker.note(name, 'gives up', kind)
    else if (LOSSES.includes(kind))
      checker.assertExcused(currentProcess(), 'failed', error, { since })
    else throw new Violation('programs', `${name} got an error that no caller expects: ${error}`)
  }
}

/** Connects the process whose code runs. */
export function connectTo(
  addresses: readonly string[],
  { limits, ...options }: TunedOptions = {},
): Promise<Cluster> {
  const { program: name } = currentProcess()
  const clock = sessionClockOf(name)
  return connect(addresses, {
    name,
    token: name.padEnd(16, '.'),
    order: 'random',
    ...{ [TUNING]: { clock, limits } },
    ...options,
  })
}
