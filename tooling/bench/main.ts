/**
 * `pnpm bench`: measures Holdfast against its performance targets, side by side with the usual alternatives.
 */
import { existsSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { type Change, compareCheckouts, hasTarget, lineOfChange } from './compare-checkouts.ts'
import { interfaceTable, measureInterfaces } from './interfaces.ts'
import { measureNames, nameTable } from './measure/names.ts'
import { measureRanges, rangeTable } from './measure/ranges.ts'
import type { Row } from './measure/row.ts'
import { groups, rows } from './rows/index.ts'
import { machineTable, measureMachine, measureStages, stageTable } from './stages.ts'
import { measureTools, toolTable } from './tools.ts'
import { updatePages } from './update-pages.ts'
import { lineOf, measureRow, type Verdict, verdictMarkdown } from './verdict.ts'

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    json: { type: 'boolean', default: false },
    markdown: { type: 'boolean', default: false },
    update: { type: 'boolean', default: false },
    seconds: { type: 'string', default: '4' },
    transport: { type: 'string', default: 'tcp' },
    scale: { type: 'string', default: '1' },
    beside: { type: 'string' },
    turns: { type: 'string', default: '3' },
  },
})
const forMs = Number(values.seconds) * 1_000
if (!(forMs > 0)) stop(`--seconds ${values.seconds} must be a number above 0`)
const scale = Number(values.scale)
if (!(scale > 0)) stop(`--scale ${values.scale} must be a number above 0`)
const turns = Number(values.turns)
if (!Number.isInteger(turns) || turns < 1) stop(`--turns ${values.turns} must be 1, 2, 3 or more`)
const transport =
  (['tcp', 'unix', 'ws'] as const).find((name) => name === values.transport) ??
  stop(`--transport ${values.transport} must be tcp, unix or ws`)
const [what] = positionals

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
else compareWith(resolve(values.beside), chosenRows().filter(hasTarget))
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

function compareWith(checkout: string, chosen: readonly Row[]): void {
  if (!existsSync(join(checkout, 'tooling/bench/node_modules')))
    stop(`${checkout} is no checkout of Holdfast, or lacks \`pnpm install\``)
  const flags = (['seconds', 'transport', 'scale'] as const).map((one) => `--${one}=${values[one]}`)
  const changes: Change[] = []
  for (const row of chosen) {
    const change = compareCheckouts(row, { checkout, turns, flags })
    changes.push(change)
    const out = values.json ? process.stderr : process.stdout
    out.write(lineOfChange(change))
  }
  const worse = changes.filter(({ isWorse }) => isWorse).map(({ name }) => name)
  print(changes, () => `worse by a tenth or more: ${worse.join(', ') || 'no row'}\n`)
  if (worse.length > 0) process.exitCode = 1
}

async function measureTable(chosen: readonly Row[]): Promise<void> {
  // One second is enough for a quick look, but not for a million locks.
  const options = { forMs, transport, scale, many: forMs < 2_000 ? 100_000 : 1_000_000 }
  const verdicts: Verdict[] = []
  for (const row of chosen) {
    const verdict = await measureRow(row, options)
    verdicts.push(verdict)
    const out = values.json || values.markdown ? process.stderr : process.stdout
    out.write(lineOf(verdict))
    if (values.update && !updatePages(verdict)) out.write('    not written to the manual\n')
  }
  if (values.json || values.markdown) print(verdicts, verdictMarkdown)
}

function print<Found>(found: readonly Found[], table: (all: readonly Found[]) => string): void {
  const text = values.json ? `${JSON.stringify({ rows: found }, undefined, 2)}\n` : table(found)
  process.stdout.write(text)
}

function stop(message: string): never {
  process.stderr.write(`bench: ${message}\n`)
  process.exit(64)
}
