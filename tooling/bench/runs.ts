/** Repeats a row in new processes, on this checkout or in turn with another. */
import { execFileSync, spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { HERE } from './measure/root.ts'
import type { Row } from './measure/row.ts'
import { makeTempDir } from './peers/temp-dir.ts'
import { markOf, reportOf, type Verdict } from './verdict.ts'

export interface Comparison {
  readonly here: Verdict
  readonly there: Verdict
  /** This checkout's improvement factor; below 1 is worse. Only a target says which direction is better. */
  readonly gain?: number
  readonly isWorse: boolean
}

export interface RunOptions {
  readonly runs: number
  /** The flags for each run. */
  readonly flags: readonly string[]
}

const LAST_RELEASE = { version: '0.5.0', commit: 'c677c2c9' }
const GAIN_MIN = 0.9
const MAIN = join(import.meta.dirname, 'main.ts')
const HOOK = new URL('sides/other-checkout.ts', import.meta.url).href

/** Installs the last release in a directory that ends with this process. Throws if git or pnpm fails. */
export function checkOutLastRelease(): string {
  const { version, commit } = LAST_RELEASE
  process.stderr.write(`Installing ${version} (${commit}) from the git history…\n`)
  const cwd = makeTempDir()
  const run = (program: string, ...args: string[]): unknown =>
    execFileSync(program, args, { cwd, stdio: 'pipe' })
  run('git', 'clone', '--quiet', '--shared', '--no-checkout', HERE, '.')
  run('git', 'checkout', '--quiet', commit)
  run('npx', '-y', 'pnpm@12', 'install', '--frozen-lockfile', '--ignore-scripts')
  return cwd
}

export function repeatRow(row: Row, options: RunOptions): Verdict {
  const verdicts = Array.from({ length: options.runs }, (_, run) => runIn(HERE, row, run, options))
  return medianRun(row, verdicts)
}

export function compareCheckouts(row: Row, checkout: string, options: RunOptions): Comparison {
  const [ours, theirs]: [Verdict[], Verdict[]] = [[], []]
  for (let run = 0; run < options.runs; run += 1) {
    ours.push(runIn(HERE, row, run, options))
    theirs.push(runIn(checkout, row, run, options))
  }
  const [here, there] = [medianRun(row, ours), medianRun(row, theirs)]
  if (here.ratio === undefined || there.ratio === undefined || here.target === '')
    return { here, there, isWorse: false }
  const gain = row.atLeast === undefined ? there.ratio / here.ratio : here.ratio / there.ratio
  return { here, there, gain, isWorse: gain <= GAIN_MIN }
}

function runIn(checkout: string, { name }: Row, run: number, options: RunOptions): Verdict {
  const command = [...process.execArgv, '--import', HOOK, MAIN, name, ...options.flags, '--json']
  const env = { ...process.env, BENCH_CHECKOUT: checkout }
  const { stdout, stderr, status } = spawnSync(process.execPath, command, { env, encoding: 'utf8' })
  if (stdout === '') throw new Error(`the benchmark does not run on ${checkout}: ${stderr}`)
  const [verdict] = (JSON.parse(stdout) as { readonly rows: readonly [Verdict] }).rows
  const place = `${name}, run ${run + 1} of ${options.runs}, ${checkout === HERE ? 'here' : 'there'}`
  const figures = `${verdict.ratio?.toFixed(2) ?? markOf(verdict)} (${verdict.detail.split('; ')[0]})`
  process.stderr.write(status === 0 ? `  ${place}: ${figures}\n` : `  ${place}:\n${stderr}`)
  if (status !== 0) process.exitCode = 1
  return verdict
}

/** The run with the median ratio, or the worse of two in the middle. A run without a figure spoils all. */
function medianRun({ atLeast }: Row, verdicts: readonly Verdict[]): Verdict {
  const failed = verdicts.find(({ ratio }) => ratio === undefined)
  if (failed !== undefined) return failed
  const sorted = verdicts.toSorted((a, b) => (a.ratio ?? 0) - (b.ratio ?? 0))
  const round = atLeast === undefined ? Math.ceil : Math.floor
  const middle = sorted[round((sorted.length - 1) / 2)] as Verdict
  if (sorted.length === 1) return middle
  const range = [sorted[0], sorted.at(-1)].map((one) => one?.ratio?.toFixed(2)).join(' to ')
  const ratio = `${middle.ratio?.toFixed(2)} (${range})`
  return { ...middle, range, ...(middle.cells && { cells: { ...middle.cells, ratio } }) }
}

export function reportOfComparison({ here, there, gain, isWorse }: Comparison): string {
  const figure = gain === undefined ? 'not compared' : `${gain.toFixed(2)} times as good`
  const mark = gain === undefined ? '–' : '✓'
  const head = isWorse ? `✗ ${here.name}: WORSE, ${figure}` : `${mark} ${here.name}: ${figure}`
  return `${head}\n${reportOf(here, 'here: ')}${reportOf(there, 'there: ')}`
}
