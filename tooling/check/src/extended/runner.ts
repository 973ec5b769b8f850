/** Runs steps one after the other. Each leaves a log, and a record of the sources on which it has passed. */
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { stripVTControlCharacters } from 'node:util'
import { runCommand } from './run-command.ts'
import { hashOf, readSources, type Sources } from './sources.ts'
import type { Step } from './step.ts'

export interface RunOptions {
  readonly root: string
  /** Repeats the steps that have passed. */
  readonly force?: boolean
  /** A step that takes longer has failed. */
  readonly stepMs: number
  readonly signal: AbortSignal
  readonly write: (text: string) => void
}

type Result = 'passed' | 'failed' | 'skipped' | 'interrupted'

interface Outcome {
  readonly result: Result
  readonly note?: string | undefined
}

const RESULTS = 'node_modules/.cache/extended'
const EXIT_SKIPPED = 77
const LOG_LINES = 20

const recordOf = (root: string, { name }: Step): string => join(root, RESULTS, `${name}.passed`)
const keyOf = ({ command, reads }: Step, sources: Sources): string =>
  [process.version, command, hashOf(sources, reads)].join('\n')

/** The steps that have not passed on the present sources. */
export function pendingOf(root: string, steps: readonly Step[]): readonly Step[] {
  const sources = readSources(root)
  return steps.filter((step) => {
    const record = recordOf(root, step)
    return !existsSync(record) || readFileSync(record, 'utf8') !== keyOf(step, sources)
  })
}

/** Goes on after a failure. Resolves with the exit code. */
export async function runSteps(steps: readonly Step[], options: RunOptions): Promise<number> {
  const { root, force, signal, write } = options
  const pending = force ? steps : pendingOf(root, steps)
  const earlier = steps.length - pending.length
  write(`${pending.length} to run, ${earlier} passed earlier. Logs: ${RESULTS}\n`)
  const names: Record<Result, string[]> = { passed: [], failed: [], skipped: [], interrupted: [] }
  for (const [index, step] of pending.entries()) {
    if (signal.aborted) break
    write(`[${index + 1}/${pending.length}] ${step.name} `)
    const since = performance.now()
    const { result, note } = await runStep(step, options)
    write(`${result}, ${Math.round((performance.now() - since) / 1_000)} s\n`)
    if (note) write(`${note.replace(/^/gm, '  ')}\n`)
    names[result].push(step.name)
  }
  const { passed, failed, skipped } = names
  write('\n')
  for (const name of skipped) write(`skipped: ${name}\n`)
  for (const name of failed) write(`failed: ${name}\n`)
  write(`${earlier + passed.length} passed, ${failed.length} failed, ${skipped.length} skipped\n`)
  if (!signal.aborted) return Number(failed.length > 0)
  write('Interrupted. Run the command again, without --force, to resume.\n')
  return 130
}

async function runStep(step: Step, { root, stepMs, signal }: RunOptions): Promise<Outcome> {
  // Taken first, so that an edit during the step does not count as tested.
  const key = keyOf(step, readSources(root))
  const record = recordOf(root, step)
  rmSync(record, { force: true })
  const log = join(root, RESULTS, `${step.name}.log`)
  const timeout = AbortSignal.timeout(stepMs)
  const code = await runCommand(step.command, {
    cwd: root,
    log,
    signal: AbortSignal.any([signal, timeout]),
  })
  if (signal.aborted) return { result: 'interrupted' }
  if (timeout.aborted)
    return { result: 'failed', note: `It did not end within ${stepMs / 1_000} s.` }
  const outcome = judge(step, code, stripVTControlCharacters(readFileSync(log, 'utf8')))
  if (outcome.result === 'passed') writeFileSync(record, key)
  return outcome
}

function judge({ command }: Step, code: number | null, log: string): Outcome {
  const lines = log.trimEnd().split('\n')
  if (code === EXIT_SKIPPED) return { result: 'skipped', note: lines.at(-1) }
  if (code !== 0)
    return { result: 'failed', note: [`$ ${command}`, ...lines.slice(-LOG_LINES)].join('\n') }
  // Vitest also succeeds when it has skipped all tests. It counts those that `-t` leaves out as skipped.
  const tests = lines.findLast((line) => /^ +Tests +\d/.test(line))?.trim()
  if (!tests?.includes('skipped')) return { result: 'passed' }
  if (!tests.includes('passed'))
    return { result: 'skipped', note: 'No test ran. Its log names what they need.' }
  return { result: 'passed', note: command.includes(' -t ') ? undefined : tests }
}
