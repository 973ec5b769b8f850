import { type Cells, type MeasureOptions, NotMeasured, type Row } from './measure/row.ts'
import { watchOtherWork } from './measure/system.ts'

/** A benchmark with its result; also the JSON output. */
export interface Verdict {
  readonly name: string
  readonly what: string
  readonly against: string
  readonly target: string
  readonly ratio?: number
  /** The lowest and the highest ratio of several runs. */
  readonly range?: string
  /** `undefined`: the row has no target, or was not measured. */
  readonly reached?: boolean
  readonly detail: string
  readonly cells?: Cells
  /** The share of the CPUs that other processes used during the benchmark. */
  readonly busy: number
}

/** A row that finishes faster than this reused the previous row's run, in ms. */
const RUN_MS_MIN = 200
let busy = 0

export async function measureRow(row: Row, options: MeasureOptions): Promise<Verdict> {
  const [since, otherWork] = [performance.now(), watchOtherWork()]
  const verdict = await judge(row, options)
  if (performance.now() - since > RUN_MS_MIN) busy = otherWork()
  return { ...verdict, busy }
}

async function judge(row: Row, options: MeasureOptions): Promise<Omit<Verdict, 'busy'>> {
  const { name, what, against } = row
  const base = { name, what, against, target: targetOf(row) }
  try {
    const finding = await row.measure(options)
    const { ratio } = finding
    const reached = ratio >= (row.atLeast ?? 0) && ratio <= (row.atMost ?? Number.POSITIVE_INFINITY)
    const hasTarget = row.atLeast !== undefined || row.atMost !== undefined
    return { ...base, ...finding, ...(hasTarget ? { reached } : {}) }
  } catch (error) {
    // A row that fails must not stop the others.
    const reason = error instanceof Error ? error.message : String(error)
    if (error instanceof NotMeasured) return { ...base, detail: reason }
    process.exitCode = 1
    return { ...base, reached: false, detail: `FAILED: ${reason}` }
  }
}

function targetOf({ atLeast, atMost }: Row): string {
  if (atLeast !== undefined) return `at least ${atLeast}`
  return atMost === undefined ? '' : `at most ${atMost}`
}

export function lineOf(verdict: Verdict): string {
  return wrapped(`${markOf(verdict)} ${verdict.name}: ${verdict.what}`) + reportOf(verdict)
}

export function reportOf(verdict: Verdict, label = ''): string {
  const summary = wrapped(`  ${label}${summaryOf(verdict)}against ${verdict.against}`)
  return summary + wrapped(`    ${verdict.detail}; other work ${busyOf(verdict)}`)
}

/** Breaks a line to fit 80 columns, after a semicolon if it can. */
function wrapped(line: string): string {
  const parts = line.match(/.{1,76}$|.{1,75};(?= )|.{1,76}(?= )|.+/g) ?? []
  return `${parts.map((part, at) => (at === 0 ? part : part.trimStart())).join('\n    ')}\n`
}

function busyOf(verdict: Verdict): string {
  return `${Math.round(100 * verdict.busy)} %`
}

function summaryOf({ ratio, range, target }: Verdict): string {
  const spread = range === undefined ? '' : `(${range}) `
  const figure = ratio === undefined ? 'not measured ' : `${ratio.toFixed(2)} times ${spread}`
  return target === '' ? figure : `${figure}[${target}] `
}

export function verdictMarkdown(verdicts: readonly Verdict[]): string {
  const lines = verdicts.map((verdict) => {
    const ratio = verdict.ratio?.toFixed(2) ?? ''
    const { what, against, target, detail } = verdict
    return `| ${[what, against, target, ratio, markOf(verdict), detail, busyOf(verdict)].join(' | ')} |\n`
  })
  const head = '| what | against | must reach | times | | Holdfast, the other | busy |\n'
  return `${head}| --- | --- | --- | ---: | --- | --- | ---: |\n${lines.join('')}`
}

export function markOf({ reached, ratio }: Verdict): string {
  if (reached === undefined) return ratio === undefined ? '–' : '·'
  return reached ? '✓' : '✗'
}
