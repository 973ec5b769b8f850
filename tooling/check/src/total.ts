import type { Gate, Gates } from './gates.ts'

/** One task of one package, after turbo has run it or has taken it from the cache. */
export interface Run {
  readonly task: string
  readonly folder: string
  readonly isOk: boolean
  readonly log: string
}

export interface TestReport {
  passed: number
  failed: number
  readonly skipped: { readonly folder: string; readonly reason: string }[]
}

/** Each test counts as one, and so does each task that runs no tests. */
export interface Total extends TestReport {
  readonly faults: string[]
}

export function addUp(gates: Gates, runs: readonly Run[], tests?: TestReport): Total {
  const total: Total = { passed: 0, failed: 0, skipped: [], ...structuredClone(tests), faults: [] }
  for (const [task, gate] of Object.entries(gates)) {
    const own = runs.filter((run) => run.task === task)
    for (const run of own) add(total, run, gate, tests)
    if (own.length >= Math.max(1, gate.runs)) continue
    total.failed += 1
    total.faults.push(`${task} ran in ${own.length} of ${gate.runs} packages`)
  }
  return total
}

function add(total: Total, run: Run, gate: Gate, tests?: TestReport): void {
  const isVitest = run.task.startsWith('vitest:')
  const reason = /^skipped: (.*)/m.exec(run.log)?.[1]
  if (run.isOk && reason !== undefined && !isVitest) {
    total.skipped.push({ folder: run.folder, reason })
    return
  }
  const fault = run.isOk ? missingEvidence(run, gate) : 'failed'
  if (fault === undefined) {
    if (!isVitest) total.passed += 1
    return
  }
  // Failed tests are counted already. But Vitest also fails for an error outside all tests.
  if (!(isVitest && tests?.failed)) total.failed += 1
  total.faults.push(`${run.task} of ${run.folder} ${fault}`)
}

function missingEvidence({ log }: Run, { evidence }: Gate): string | undefined {
  for (const [pattern, least] of evidence ?? []) {
    const found = log.match(pattern)
    const seen = Number((pattern.global ? found?.length : found?.[1]) ?? 0)
    if (seen < Math.max(1, least)) return `saw ${seen} and not ${least}: ${pattern}`
  }
  return undefined
}

/** One entry per reason, with the packages that it concerns. */
export function describeSkips({ skipped }: TestReport): readonly string[] {
  return [...Map.groupBy(skipped, ({ reason }) => reason)].map(([reason, tests]) => {
    const names = new Set(tests.map(({ folder }) => folder.split('/')[1]))
    return `${tests.length} in ${[...names].sort().join(', ')}: ${reason}`
  })
}
