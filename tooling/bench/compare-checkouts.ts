/** Runs benchmarks alternately on this checkout and on another, to find regressions. */
import { spawnSync } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { median } from './measure/compare.ts'
import { HERE } from './measure/root.ts'
import type { Row } from './measure/row.ts'
import type { Verdict } from './verdict.ts'

/** One benchmark's ratio to its baseline, in each checkout. `NaN` if it could not be measured. */
export interface Change {
  readonly name: string
  readonly ours: number
  readonly theirs: number
  /** This checkout's improvement factor; below 1 is worse. */
  readonly gain: number
  readonly isWorse: boolean
  readonly details: readonly [ours: string, theirs: string]
}

export interface CompareCheckoutsOptions {
  readonly checkout: string
  readonly turns: number
  /** The flags for each run. */
  readonly flags: readonly string[]
}

const GAIN_MIN = 0.9
const MAIN = fileURLToPath(new URL('./main.ts', import.meta.url))
const HOOK = new URL('sides/other-checkout.ts', import.meta.url).href

/** Only a row with a target says which direction is better. */
export function hasTarget({ atLeast, atMost }: Row): boolean {
  return (atLeast ?? atMost) !== undefined
}

export function compareCheckouts(
  row: Row,
  { checkout, turns, flags }: CompareCheckoutsOptions,
): Change {
  const runs = Array.from({ length: turns }, () => ({
    ours: runIn(HERE, [row.name, ...flags]),
    theirs: runIn(checkout, [row.name, ...flags]),
  }))
  const ratioOf = (side: 'ours' | 'theirs'): number =>
    median(runs.map((run) => run[side].ratio ?? Number.NaN))
  const [ours, theirs] = [ratioOf('ours'), ratioOf('theirs')]
  const gain = row.atLeast === undefined ? theirs / ours : ours / theirs
  const details = [runs.at(-1)?.ours.detail ?? '', runs.at(-1)?.theirs.detail ?? ''] as const
  return { name: row.name, ours, theirs, gain, isWorse: gain <= GAIN_MIN, details }
}

function runIn(checkout: string, args: readonly string[]): Verdict {
  const command = [...process.execArgv, '--import', HOOK, MAIN, ...args, '--json']
  const env = { ...process.env, BENCH_CHECKOUT: checkout }
  const { stdout: text, stderr } = spawnSync(process.execPath, command, { env, encoding: 'utf8' })
  if (text === '') throw new Error(`the benchmark does not run on ${checkout}: ${stderr}`)
  return (JSON.parse(text) as { readonly rows: readonly [Verdict] }).rows[0]
}

export function lineOfChange({ name, ours, theirs, gain, isWorse, details }: Change): string {
  const figure = `${gain.toFixed(2)} times as good`
  const verdict = isWorse ? `✗ ${name}: WORSE, ${figure}` : `✓ ${name}: ${figure}`
  return [
    Number.isNaN(gain) ? `– ${name}: not measured` : verdict,
    `    here  ${ours.toFixed(2)} (${details[0]})`,
    `    there ${theirs.toFixed(2)} (${details[1]})\n`,
  ].join('\n')
}
