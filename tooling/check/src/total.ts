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
  readonly skipped: { readonly folder: string; readonly reason: string; readonly file?: string }[]
  /** How many tests each package has passed. */
  readonly passedIn?: Record<string, number>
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
    const missing = (gate.runsIn ?? []).filter((one) => !own.some(({ folder }) => folder === one))
    if (own.length > 0 && missing.length === 0) continue
    total.failed += 1
    const where = missing.join(', ') || 'any package'
    total.faults.push(`${task} did not run in ${where}: package.json needs a script of that name`)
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
  const fault = run.isOk ? (missingEvidence(run, gate) ?? untested(gate, tests)) : 'failed'
  if (fault === undefined) {
    if (!isVitest) total.passed += 1
    return
  }
  // Failed tests are counted already. But Vitest also fails for an error outside all tests.
  if (!(isVitest && tests?.failed)) total.failed += 1
  total.faults.push(`${run.task} of ${run.folder} ${fault}`)
}

function missingEvidence({ log }: Run, { evidence }: Gate): string | undefined {
  for (const [what, pattern, least] of evidence ?? []) {
    const [seen, needed] = [Number(pattern.exec(log)?.[1] ?? 0), Math.max(1, least)]
    if (seen < needed) return `reported ${seen} ${what}, but at least ${needed} are expected`
  }
  return undefined
}

/** A package may pass no test only if its tests say which program this machine lacks. */
function untested({ tested = [] }: Gate, tests?: TestReport): string | undefined {
  const lacksProgram = (folder: string): boolean | undefined =>
    tests?.skipped.some((one) => one.folder === folder && /^(needs|without) /.test(one.reason))
  const idle = tested.filter((folder) => !(tests?.passedIn?.[folder] || lacksProgram(folder)))
  if (idle.length === 0) return undefined
  return `passed no test in ${idle.join(', ')}: add a quick test, or skip one with "needs PROGRAM"`
}

/** One entry per reason, with the packages that it concerns. */
export function describeSkips({ skipped }: TestReport): readonly string[] {
  return [...Map.groupBy(skipped, ({ reason }) => reason)].map(([reason, tests]) => {
    const names = new Set(tests.map(({ folder }) => folder.split('/')[1]))
    return `${tests.length} in ${[...names].sort().join(', ')}: ${reason}`
  })
}

export function printList(title: string, items: readonly string[]): void {
  if (items.length > 0) console.log(title)
  for (const item of items)
    console.log(`- ${item.replace(/(.{1,78})(?: |$)/g, '$1\n  ').trimEnd()}`)
}
