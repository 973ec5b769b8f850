import type { Gate } from './gates.ts'

/** One task of one package, after turbo has run it or has taken it from the cache. */
export interface Run {
  readonly task: string
  readonly folder: string
  readonly isOk: boolean
  readonly log: string
}

/** Each test counts as one, and so does each task that is no test. */
export interface Total {
  passed: number
  failed: number
  skipped: number
  readonly faults: string[]
}

export function addUp(gates: Readonly<Record<string, Gate>>, runs: readonly Run[]): Total {
  const total: Total = { passed: 0, failed: 0, skipped: 0, faults: [] }
  for (const [task, gate] of Object.entries(gates)) {
    const own = runs.filter((run) => run.task === task)
    for (const run of own) add(total, run, gate)
    if (own.length >= Math.max(1, gate.runs)) continue
    total.failed += 1
    total.faults.push(`${task} ran in ${own.length} of ${gate.runs} packages`)
  }
  return total
}

function add(total: Total, run: Run, gate: Gate): void {
  if (run.isOk && /^skipped: /m.test(run.log) && run.task !== 'test') {
    total.skipped += 1
    return
  }
  const fault = run.isOk ? missingEvidence(run, gate) : 'failed'
  const line = /^ +Tests .*\(\d+\)$/m.exec(run.log)?.[0] ?? (fault ? '' : '1 passed')
  const tests = (word: string): number => Number(new RegExp(`(\\d+) ${word}`).exec(line)?.[1] ?? 0)
  total.passed += tests('passed')
  total.skipped += tests('skipped')
  if (fault === undefined) return
  total.failed += Math.max(1, tests('failed'))
  total.faults.push(`${run.task} of ${run.folder} ${fault}`)
}

function missingEvidence({ folder, log }: Run, { evidence }: Gate): string | undefined {
  for (const [pattern, least] of evidence?.(folder) ?? []) {
    const found = log.match(pattern)
    const seen = Number((pattern.global ? found?.length : found?.[1]) ?? 0)
    if (seen < Math.max(1, least)) return `saw ${seen} and not ${least}: ${pattern}`
  }
  return undefined
}
