/** `pnpm test:extended`: runs all that CI leaves out, and resumes where it has stopped. */
import { parseArgs } from 'node:util'
import { root } from '../gates.ts'
import { pendingOf, runSteps } from './runner.ts'
import { type Step, select } from './step.ts'
import { allSteps } from './suites.ts'

const HELP = `Usage: pnpm test:extended [options] [suites or steps...]

Runs all that CI leaves out, except the steps that have passed on these sources.

  --list         show the suites, or the steps of those that you name
  --force        also run the steps that have passed
  --from <seed>  the swarm's first seed (default: by a hash of the sources)`
const STEP_MS = 3_600_000

function readArguments() {
  const flag = { type: 'boolean', default: false } as const
  const { values, positionals } = parseArgs({
    args: process.argv.slice(2).filter((word) => word !== '--'),
    options: { list: flag, force: flag, help: { ...flag, short: 'h' }, from: { type: 'string' } },
    allowPositionals: true,
  })
  if (!/^[1-9]\d{0,14}$/.test(values.from ?? '1'))
    throw new Error('--from takes a whole number from 1 up.')
  const steps = select(allSteps(values.from ? Number(values.from) : undefined), positionals)
  return { ...values, steps, isSelection: positionals.length > 0 }
}

function list(steps: readonly Step[], showsEach: boolean): void {
  const pending = new Set(pendingOf(root, steps))
  for (const [suite, own] of Map.groupBy(steps, ({ name }) => name.replace(/\/.*/, ''))) {
    const passed = own.filter((step) => !pending.has(step)).length
    console.log(`${suite.padEnd(12)} ${passed} of ${own.length} passed`)
    for (const step of showsEach ? own : [])
      console.log(`  ${pending.has(step) ? 'to run' : 'passed'}  ${step.name}`)
  }
}

let given: ReturnType<typeof readArguments>
try {
  given = readArguments()
} catch (error) {
  console.error(`${(error as Error).message}\n\n${HELP}`)
  process.exit(64)
}
if (given.help) console.log(HELP)
else if (given.list) list(given.steps, given.isSelection)
else {
  const stop = new AbortController()
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => stop.abort())
  const write = (text: string): void => void process.stdout.write(text)
  process.exitCode = await runSteps(given.steps, {
    root,
    force: given.force,
    stepMs: STEP_MS,
    signal: stop.signal,
    write,
  })
}
