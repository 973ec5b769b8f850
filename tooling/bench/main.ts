/** `pnpm bench`: what Holdfast must reach, measured next to what people use today. */
import { parseArgs } from 'node:util'
import { measureNames, nameTable } from './measure/names.ts'
import { measureRanges, rangeTable } from './measure/ranges.ts'
import { clusterRows, rows } from './rows/index.ts'
import { machineTable, measureMachine, measureStages, stageTable } from './stages.ts'
import { lineOf, measureRow, type Verdict, verdictMarkdown } from './verdict.ts'

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    json: { type: 'boolean', default: false },
    markdown: { type: 'boolean', default: false },
    seconds: { type: 'string', default: '4' },
    transport: { type: 'string', default: 'tcp' },
    scale: { type: 'string', default: '1' },
  },
})
const forMs = Number(values.seconds) * 1_000
if (!(forMs > 0)) stop(`--seconds ${values.seconds} must be a number above 0`)
const scale = Number(values.scale)
if (!(scale > 0)) stop(`--scale ${values.scale} must be a number above 0`)
const transport =
  (['tcp', 'unix', 'ws'] as const).find((name) => name === values.transport) ??
  stop(`--transport ${values.transport} must be tcp, unix or ws`)
const [what] = positionals

if (what === 'ranges') print(measureRanges(forMs), rangeTable)
else if (what === 'names') print(measureNames(forMs), nameTable)
else if (what === 'stages') print(await measureStages(forMs), stageTable)
else if (what === 'machine') print(await measureMachine(forMs), machineTable)
else await measureTable()
process.exit(0)

async function measureTable(): Promise<void> {
  const asked = positionals.flatMap((word) =>
    word === 'cluster' ? clusterRows.map(({ name }) => name) : word,
  )
  const unknown = asked.find((name) => rows.every((row) => row.name !== name))
  const names = rows.map(({ name }) => name).join(', ')
  if (unknown !== undefined)
    stop(`${unknown} is not measured: there are ${names}; cluster, ranges, names, stages, machine`)
  const chosen = rows.filter(({ name }) => what === undefined || asked.includes(name))
  // One second is enough for a quick look, but not for a million locks.
  const options = { forMs, transport, scale, many: forMs < 2_000 ? 100_000 : 1_000_000 }
  const verdicts: Verdict[] = []
  for (const row of chosen) {
    const verdict = await measureRow(row, options)
    verdicts.push(verdict)
    const out = values.json || values.markdown ? process.stderr : process.stdout
    out.write(lineOf(verdict))
  }
  if (values.json || values.markdown) print(verdicts, verdictMarkdown)
}

function print<Row>(found: readonly Row[], table: (rows: readonly Row[]) => string): void {
  const text = values.json ? `${JSON.stringify({ rows: found }, undefined, 2)}\n` : table(found)
  process.stdout.write(text)
}

function stop(fault: string): never {
  process.stderr.write(`bench: ${fault}\n`)
  process.exit(64)
}
