/**
 * `holdfast certify`: runs the conformance tests (trials) against a client program, and reports the results.
 */
import { nearestName } from '@holdfast/primitives/internal'
import { startStage } from '../../certify/stage.ts'
import type { Trial } from '../../certify/trial-run.ts'
import { runTrials, TRIALS, type Verdict } from '../../certify/trial-runner.ts'
import { EXIT, ExitError, usageError } from '../../io/exit-code.ts'
import { wrap } from '../../io/fit-text.ts'
import { type Terminal, toJson } from '../../io/terminal.ts'

const NAME_WIDTH = Math.max(...TRIALS.map(({ name }) => name.length))
const OUTCOMES = ['passed', 'unsafe', 'failed', 'undecided', 'skipped'] as const
const OUTPUT_LINES = 5

export function listTrials(only: string | undefined, terminal: Terminal): number {
  const trials = chosen(only).map(({ name, about }) => ({ name, about }))
  const lines = trials.map(({ name, about }) => `${name.padEnd(NAME_WIDTH)}  ${about}`)
  terminal.print(terminal.json ? toJson(trials, 2) : lines.join('\n'))
  return EXIT.ok
}

/** Resolves with the exit code. Leaves no process or directory behind. */
export async function certify(
  command: readonly string[],
  only: string | undefined,
  terminal: Terminal,
): Promise<number> {
  const trials = chosen(only)
  if (!command[0]) throw usageError('no puppet was given: write holdfast certify COMMAND')
  if (process.platform === 'win32')
    throw new ExitError('certify needs Linux or macOS: run it in WSL', {
      exitCode: EXIT.unavailable,
    })
  const interruption = new AbortController()
  const { signal } = interruption
  const interrupt = (): void => interruption.abort()
  process.on('SIGINT', interrupt).on('SIGTERM', interrupt)
  try {
    const count = trials.length === 1 ? '1 trial' : `${trials.length} trials`
    terminal.tell(`starting three nodes for ${count}`, { event: 'starting' })
    await using stage = await startStage({ signal })
    const progress = progressOn(terminal, trials.length)
    return sumUp(await runTrials(trials, { stage, command, signal, ...progress }), terminal)
  } catch (error) {
    if (signal.aborted) return EXIT.interrupted
    throw explained(error as NodeJS.ErrnoException, command[0])
  } finally {
    process.off('SIGINT', interrupt).off('SIGTERM', interrupt)
  }
}

function chosen(only: string | undefined): readonly Trial[] {
  if (only === undefined) return TRIALS
  const [names, known] = [
    only.split(',').map((name) => name.trim()),
    TRIALS.map(({ name }) => name),
  ]
  const unknown = names.find((name) => !known.includes(name))
  if (unknown === undefined) return TRIALS.filter(({ name }) => names.includes(name))
  const nearest = nearestName(unknown, known)
  const advice = nearest === undefined ? 'see holdfast certify --list' : `did you mean ${nearest}?`
  throw usageError(`there is no trial "${unknown}": ${advice}`)
}

function explained(cause: NodeJS.ErrnoException, file: string): ExitError {
  if (!cause.syscall?.startsWith('spawn'))
    return new ExitError(`the trials cannot continue: ${cause.message}`, {
      exitCode: EXIT.unavailable,
      cause,
    })
  if (cause.code === 'ENOENT')
    return new ExitError(`there is no command ${file}`, { exitCode: EXIT.notFound, cause })
  return new ExitError(`${file} cannot be started: ${cause.code}`, {
    exitCode: EXIT.notExecutable,
    cause,
  })
}

function progressOn(
  terminal: Terminal,
  total: number,
): Record<'onVerdict' | 'onReplay', (verdict: Verdict) => void> {
  const { paint, json } = terminal
  let done = 0
  const below = (text: string): readonly string[] => wrap(`    ${text}`, terminal.screen)
  return {
    onVerdict(verdict) {
      const { name, about, outcome, detail, output = '' } = verdict
      done += 1
      if (json) return terminal.tell(`${name}: ${outcome}`, { event: 'verdict', ...verdict })
      const miss = outcome === 'skipped' ? '-' : paint.red('✗')
      const mark = outcome === 'passed' ? paint.green('✓') : miss
      const count = `${done}/${total}`.padStart(2 * String(total).length + 1)
      terminal.print(`${count} ${mark} ${name.padEnd(NAME_WIDTH)}  ${about}`)
      if (outcome === 'passed') return
      const outputTail = output.split('\n').filter(Boolean).slice(-OUTPUT_LINES)
      const lines = [`${outcome}: ${detail}`, ...outputTail.map((line) => `| ${line}`)]
      terminal.print(lines.flatMap(below).join('\n'))
    },
    onReplay({ name, detail }) {
      const sentence = `${name} is played again, as the machine was busy: ${detail}`
      terminal.tell(json ? sentence : wrap(sentence, terminal.screen), {
        event: 'again',
        name,
      })
    },
  }
}

function sumUp(trials: readonly Verdict[], terminal: Terminal): number {
  const having = (...outcomes: readonly Verdict['outcome'][]): readonly Verdict[] =>
    trials.filter(({ outcome }) => outcomes.includes(outcome))
  const counts = OUTCOMES.map((outcome) => [having(outcome).length, outcome] as const)
  const totals = counts.filter(([count]) => count > 0).map((pair) => pair.join(' '))
  const passed = having('passed', 'skipped').length === trials.length
  const isWhole = trials.length === TRIALS.length
  const end = passed && isWhole ? ': the client is certified' : ''
  terminal.print(terminal.json ? toJson({ passed, trials }, 2) : `${totals.join(', ')}${end}`)
  if (passed) return EXIT.ok
  return having('unsafe', 'failed').length > 0 ? EXIT.failed : EXIT.busy
}
