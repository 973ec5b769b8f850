/**
 * `pnpm bench`: measures Holdfast against its performance targets, side by side with the usual alternatives.
 */
import { existsSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { interfaceTable, measureInterfaces } from './interfaces.ts'
import { measureNames, nameTable } from './measure/names.ts'
import { measureRanges, rangeTable } from './measure/ranges.ts'
import type { Row } from './measure/row.ts'
import { groups, rows } from './rows/index.ts'
import {
  type Comparison,
  checkOutLastRelease,
  compareCheckouts,
  repeatRow,
  reportOfComparison,
} from './runs.ts'
import { build } from './sides/daemons.ts'
import { machineTable, measureMachine, measureStages, stageTable } from './stages.ts'
import { measureTools, toolTable } from './tools.ts'
import { updatePages } from './update-pages.ts'
import { lineOf, measureRow, type Verdict, verdictMarkdown } from './verdict.ts'

// `parseArgs` knows no optional values, and the folder of `--beside` is one.
const args = process.argv
  .slice(2)
  .map((arg, at, all) =>
    arg === '--beside' && /^-|^$/.test(all[at + 1] ?? '') ? '--beside=' : arg,
  )
const { values, positionals } = parseArgs({
  args,
  allowPositionals: true,
  options: {
    json: { type: 'boolean', default: false },
    markdown: { type: 'boolean', default: false },
    update: { type: 'boolean', default: false },
    seconds: { type: 'string', default: '5' },
    transport: { type: 'string', default: 'tcp' },
    scale: { type: 'string', default: '1' },
    beside: { type: 'string' },
    runs: { type: 'string' },
  },
})
const forMs = Number(values.seconds) * 1_000
if (!(forMs > 0)) stop(`--seconds ${values.seconds} must be a number above 0`)
const scale = Number(values.scale)
if (!(scale > 0)) stop(`--scale ${values.scale} must be a number above 0`)
const runs = Number(values.runs ?? (values.beside === undefined ? 1 : 3))
if (!Number.isInteger(runs) || runs < 1) stop(`--runs ${values.runs} must be 1, 2, 3 or more`)
const transport =
  (['tcp', 'unix', 'ws'] as const).find((name) => name === values.transport) ??
  stop(`--transport ${values.transport} must be tcp, unix or ws`)
const [what] = positionals
const flags = (['seconds', 'transport', 'scale'] as const).map((one) => `--${one}=${values[one]}`)
const out = values.json || values.markdown ? process.stderr : process.stdout

if (what === 'ranges') print(measureRanges(forMs), rangeTable)
else if (what === 'names') print(measureNames(forMs), nameTable)
else if (what === 'tools') print(await measureTools(scale, positionals.slice(1)), toolTable)
else if (what === 'features') {
  // An earlier checkout lacks some of these features, and `--beside` must still load there.
  const { featureTable, measureFeatures } = await import('./features.ts')
  print(await measureFeatures(positionals.slice(1), { forMs, transport }), featureTable)
} else if (what === 'interfaces')
  print(await measureInterfaces(forMs, positionals.slice(1)), interfaceTable)
else if (what === 'stages') print(await measureStages(forMs), stageTable)
else if (what === 'machine') print(await measureMachine(forMs), machineTable)
else if (values.beside === undefined) await measureTable(chosenRows())
else compareWith(chosenRows(), values.beside === '' ? lastRelease() : resolve(values.beside))
process.exit()

function chosenRows(): readonly Row[] {
  const asked = positionals.flatMap((word) => groups.get(word)?.map(({ name }) => name) ?? word)
  const unknown = asked.find((name) => rows.every((row) => row.name !== name))
  const names = rows.map(({ name }) => name).join(', ')
  if (unknown !== undefined)
    stop(
      `${unknown} is not measured: there are ${names}; ${[...groups.keys()].join(', ')}, ranges, names, tools, features, interfaces, stages, machine`,
    )
  return rows.filter(({ name }) => what === undefined || asked.includes(name))
}

function lastRelease(): string {
  try {
    return checkOutLastRelease()
  } catch (error) {
    const reason = (error as Error).message.trim()
    return stop(`${reason}\nFetch the whole git history, or give --beside an installed checkout.`)
  }
}

function compareWith(chosen: readonly Row[], checkout: string): void {
  if (!existsSync(join(checkout, 'tooling/bench/node_modules')))
    stop(`${checkout} is no checkout of Holdfast, or lacks \`pnpm install\``)
  const comparisons: Comparison[] = []
  for (const row of chosen) {
    if (what === undefined && (row.atLeast ?? row.atMost) === undefined) continue
    const comparison = compareCheckouts(row, checkout, { runs, flags })
    comparisons.push(comparison)
    out.write(reportOfComparison(comparison))
    update(comparison.here)
  }
  const worse = comparisons.filter(({ isWorse }) => isWorse).map(({ here }) => here.name)
  print(comparisons, () => `worse by a tenth or more: ${worse.join(', ') || 'no row'}\n`)
  if (worse.length > 0) process.exitCode = 1
}

async function measureTable(chosen: readonly Row[]): Promise<void> {
  // One second is enough for a quick look, but not for a million locks.
  const options = { forMs, transport, scale, many: forMs < 2_000 ? 100_000 : 1_000_000 }
  const verdicts: Verdict[] = []
  // Not later, when a baseline is waiting for the second half of its round.
  build()
  for (const row of chosen) {
    const verdict = runs > 1 ? repeatRow(row, { runs, flags }) : await measureRow(row, options)
    verdicts.push(verdict)
    out.write(lineOf(verdict))
    update(verdict)
  }
  if (values.json || values.markdown) print(verdicts, verdictMarkdown)
}

function update(verdict: Verdict): void {
  if (values.update && !updatePages(verdict)) out.write('    not written to the manual\n')
}

function print<Found>(found: readonly Found[], table: (all: readonly Found[]) => string): void {
  const text = values.json ? `${JSON.stringify({ rows: found }, undefined, 2)}\n` : table(found)
  process.stdout.write(text)
}

function stop(message: string): never {
  process.stderr.write(`bench: ${message}\n`)
  process.exit(64)
}
