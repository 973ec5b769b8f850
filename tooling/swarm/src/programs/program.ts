/** A program of a user. It connects, runs some tasks side by side, closes its cluster, and begins again. */
import { connect } from '@holdfast/client'
import type { Random } from '@holdfast/primitives'
import { Violation } from '../checkers/checker.ts'
import { type Desk, IMPATIENCE, type Job, jobs } from './jobs.ts'
import type { Ledger } from './ledger.ts'
import { delay, performance } from './virtual-system.ts'

/** The errors that other programs cause by their locks. */
const CONFLICTS = ['LockDeniedError', 'LockTimeoutError', 'LockDeadlockError']
/** The errors that a fault may cause. Any other error is a bug. */
const LOSSES = ['LockLostError', 'SessionClosedError', 'ConnectError']

export interface ProgramSetup {
  readonly name: string
  readonly addresses: readonly string[]
  readonly ledger: Ledger
  readonly random: Random
}

export class Program {
  /** The jobs that are under way, each with the time of its beginning. */
  readonly running = new Set<{ readonly job: Job; readonly since: number }>()
  readonly #setup: ProgramSetup
  readonly #jobs: readonly Job[]
  #isEnding = false

  constructor(setup: ProgramSetup) {
    const { random } = setup
    this.#setup = setup
    this.#jobs = Array.from({ length: random.pick([1, 3, 10]) }, () => random.pick(jobs))
  }

  /** Resolves after `end`, when the program has closed its cluster. */
  async run(): Promise<void> {
    while (!this.#isEnding) await this.#live().catch(this.#judge)
  }

  end(): void {
    this.#isEnding = true
  }

  async #live(): Promise<void> {
    const { name, addresses, ledger, random } = this.#setup
    await delay(random.below(300))
    await using cluster = await connect(addresses, {
      name,
      token: name.padEnd(16, '.'),
      order: 'random',
      clock: { now: performance.now, jumps: () => 0 },
      onCallbackError: this.#judge,
    })
    const desk = { program: name, cluster, ledger, random }
    const until = performance.now() + random.pick([3_000, 100_000, 100_000])
    await Promise.all(Array.from({ length: 1 + random.below(3) }, () => this.#work(desk, until)))
  }

  async #work(desk: Desk, until: number): Promise<void> {
    const { random } = desk
    while (!this.#isEnding && performance.now() < until) {
      const entry = { job: random.pick(this.#jobs), since: performance.now() }
      this.running.add(entry)
      await entry.job(desk).catch(this.#judge)
      this.running.delete(entry)
      await delay(random.below(random.pick([10, 300])))
    }
  }

  /** A violation is thrown where the program cannot catch it, so that the world ends at once. */
  readonly #judge = (error: unknown): void => queueMicrotask(() => this.#assertExpected(error))

  #assertExpected(error: unknown): void {
    const { name, ledger } = this.#setup
    const kind = error instanceof Error ? error.name : ''
    if (error instanceof Violation) throw error
    if (error === IMPATIENCE || CONFLICTS.includes(kind)) ledger.note(name, 'gives up', kind)
    else if (LOSSES.includes(kind)) ledger.assertExcused(name, 'failed', error)
    else throw new Violation('programs', `${name} got an error that no caller expects: ${error}`)
  }
}
