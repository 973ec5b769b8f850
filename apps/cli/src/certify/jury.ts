/**
 * Runs the conformance tests (trials), in parallel where possible, and gives each a verdict. Retries failures
 * that host load may explain.
 */
import type { SocketAgent } from './agents.ts'
import { CALM_TRIALS, FIRST_TRIAL } from './calm-trials.ts'
import { FAULT_TRIALS } from './fault-trials.ts'
import { Breach } from './holding.ts'
import { LoadWatch } from './load-watch.ts'
import { Play, type Setting, type Trial, WrongAnswer } from './play.ts'
import { SCRIPTED_TRIALS } from './scripted-trials.ts'

export const TRIALS: readonly Trial[] = [
  FIRST_TRIAL,
  ...FAULT_TRIALS,
  ...CALM_TRIALS,
  ...SCRIPTED_TRIALS,
]

const PLAYS_MAX = 5
const AT_ONCE: Readonly<Record<Trial['lane'], number>> = { script: 2, cluster: 8, nodes: 1 }

export interface Verdict {
  readonly name: string
  readonly about: string
  /**
   * `unsafe`: two programs could both believe that they hold one lock. `undecided`: every attempt failed, but
   * on an overloaded host.
   */
  readonly outcome: 'passed' | 'unsafe' | 'failed' | 'undecided' | 'skipped'
  /** What went wrong, or a remark. */
  readonly detail?: string | undefined
  /** The tail of the puppet's output, without its replies. Only for a trial that did not pass. */
  readonly output?: string | undefined
  readonly plays: number
}

export interface JuryOptions extends Omit<Setting, 'sharedAgent'> {
  readonly onVerdict?: (verdict: Verdict) => void
  /** Called for each attempt that will be retried because the host was overloaded. */
  readonly onReplay?: (verdict: Verdict) => void
}

/** Resolves with a verdict for each trial, in their order. Rejects when the puppet cannot be started, or the signal aborts. */
export async function playTrials(
  trials: readonly Trial[],
  options: JuryOptions,
): Promise<readonly Verdict[]> {
  const jury = new Jury(options)
  try {
    await jury.playAll(trials)
    return trials.flatMap((trial) => jury.verdicts.get(trial) ?? [])
  } finally {
    await jury.close()
  }
}

class Jury {
  readonly verdicts = new Map<Trial, Verdict>()
  readonly #options: JuryOptions
  readonly #watch = new LoadWatch()
  #agent: Promise<SocketAgent> | undefined

  constructor(options: JuryOptions) {
    this.#options = options
  }

  async playAll(trials: readonly Trial[]): Promise<void> {
    const rest = trials.filter((trial) => trial !== FIRST_TRIAL)
    if (rest.length < trials.length) {
      await this.#decide(FIRST_TRIAL)
      if (this.verdicts.get(FIRST_TRIAL)?.outcome !== 'passed') return this.#skip(rest)
    }
    const lane = async (name: Trial['lane']): Promise<void> => {
      const waiting = rest.filter((trial) => trial.lane === name)
      const work = async (): Promise<void> => {
        for (let trial = waiting.shift(); trial; trial = waiting.shift()) await this.#play(trial)
      }
      await Promise.all(Array.from({ length: AT_ONCE[name] }, work))
    }
    await Promise.all([lane('script'), lane('cluster').then(() => lane('nodes'))])
    // The harness's own load may have caused a failure, so retries run one at a time.
    for (const trial of rest) await this.#decide(trial)
  }

  async close(): Promise<void> {
    this.#watch.close()
    await this.#agent?.then(
      (agent) => agent.kill(),
      () => undefined,
    )
  }

  #skip(trials: readonly Trial[]): void {
    for (const trial of trials) {
      const { name, about } = trial
      this.verdicts.set(trial, { name, about, outcome: 'skipped', plays: 0 })
    }
  }

  async #decide(trial: Trial): Promise<void> {
    while (isOpen(this.verdicts.get(trial))) await this.#play(trial)
  }

  async #play(trial: Trial): Promise<void> {
    const { stage, command, signal, onVerdict, onReplay } = this.#options
    const sharedAgent = (): Promise<SocketAgent> => {
      this.#agent ??= stage.startAgent()
      return this.#agent
    }
    const plays = (this.verdicts.get(trial)?.plays ?? 0) + 1
    if (trial.lane === 'nodes' || plays > 1) await stage.whole()
    const play = new Play({ stage, command, signal, sharedAgent })
    const found = await this.#outcomeOf(trial, play).finally(() => play.end())
    const verdict = { name: trial.name, about: trial.about, ...found, plays }
    this.verdicts.set(trial, verdict)
    if (isOpen(verdict)) onReplay?.(verdict)
    else onVerdict?.(verdict)
  }

  async #outcomeOf(
    trial: Trial,
    play: Play,
  ): Promise<Pick<Verdict, 'outcome' | 'detail' | 'output'>> {
    const startedAt = performance.now()
    try {
      // A safety violation takes precedence over any other failure.
      const detail = await trial.play(play).finally(() => play.judge())
      return { outcome: 'passed', detail: detail ?? undefined }
    } catch (error) {
      this.#options.signal.throwIfAborted()
      if (play.puppets.some(({ startError }) => startError === error)) throw error
      const output =
        play.puppets
          .map((puppet) => puppet.output)
          .join('')
          .trim() || undefined
      const found = { detail: (error as Error).message, output }
      if (error instanceof Breach) return { outcome: 'unsafe', ...found }
      const mayBeLoad = !(error instanceof WrongAnswer) && this.#watch.wasBusySince(startedAt)
      return { outcome: mayBeLoad ? 'undecided' : 'failed', ...found }
    }
  }
}

function isOpen(verdict: Verdict | undefined): boolean {
  return verdict === undefined || (verdict.outcome === 'undecided' && verdict.plays < PLAYS_MAX)
}
