/** Times each feature through `connect` and `embed`, as a multiple of the plain lock through the same interface. */
import type { Cluster } from '@holdfast/client'
import { embed } from '@holdfast/node'
import { postgres } from '@holdfast/store-postgres'
import { compared, median, medians, thousands } from './measure/compare.ts'
import { latencies, onNewNames, type Pair, runLanes } from './measure/lanes.ts'
import type { MeasureOptions } from './measure/row.ts'
import { tableOf } from './measure/table.ts'
import { startPostgres } from './peers/postgres.ts'
import { FEATURES, type Feature, plainPair, type Setting } from './rows/feature-cases.ts'
import { startDaemons } from './sides/daemons.ts'

const ROUNDS = 5
/** All rounds of a case and of its plain lock take this share of `--seconds`. */
const SHARE = 1 / 10

type Options = Pick<MeasureOptions, 'forMs' | 'transport'>
type Start = (parts: AsyncDisposableStack, port: number, options: Options) => Promise<Programs>
type Programs = readonly [Cluster, Cluster]

/** Each starts three nodes, and gives programs at two of them. */
const INTERFACES: Readonly<Record<string, Start>> = {
  async connect(parts, _, { transport }) {
    const daemons = parts.use(await startDaemons({ transport }))
    return [await daemons.connect(0), await daemons.connect(1)]
  },
  async embed(parts, port) {
    const start = async (replica: number): Promise<Cluster> => {
      const store = postgres(`postgres://postgres@127.0.0.1:${port}/postgres`)
      const options = { name: `r${replica}`, store, listen: { port: 0 }, quickStart: true }
      const cluster = parts.use(await embed(options))
      await cluster.ready()
      return cluster
    }
    const programs = [await start(0), await start(1)] as const
    await start(2)
    return programs
  },
}

/** The median time of one use of a feature, with one in flight. */
export interface FeatureRow {
  readonly feature: string
  readonly input: string
  readonly through: string
  readonly ms: number
  readonly timesPlain: number
}

/** `words` are interfaces, and beginnings of the names of features. Default: all. */
export async function measureFeatures(
  words: readonly string[],
  options: Options,
): Promise<readonly FeatureRow[]> {
  const names = words.filter((word) => !(word in INTERFACES))
  const features = FEATURES.filter(
    ({ name }) => names.length === 0 || names.some((word) => name.startsWith(word)),
  )
  if (features.length === 0) throw new TypeError(`no feature begins with ${names.join(' or ')}`)
  await using server = await startPostgres()
  const rows: FeatureRow[] = []
  for (const [through, start] of Object.entries(INTERFACES)) {
    if (names.length < words.length && !words.includes(through)) continue
    await using parts = new AsyncDisposableStack()
    const programs = await start(parts, server.port, options)
    const plain = onNewNames(plainPair(programs[0].lockspace('plain')))
    await runLanes(plain, 32, options.forMs)
    const run = { programs, plain, port: server.port, forMs: options.forMs * SHARE }
    for (const feature of features)
      for (const size of feature.sizes) {
        const row = { through, ...(await measureCase(feature, size, run)) }
        rows.push(row)
        process.stderr.write(
          `${through} ${row.feature}, ${row.input}: ${row.timesPlain.toFixed(2)} ×\n`,
        )
      }
  }
  return rows
}

interface Run {
  readonly programs: Programs
  readonly plain: Pair
  readonly port: number
  readonly forMs: number
}

async function measureCase(
  { name, unit, prepare }: Feature,
  size: number,
  { programs: [cluster, other], plain, port, forMs }: Run,
): Promise<Omit<FeatureRow, 'through'>> {
  await using held = new AsyncDisposableStack()
  const [space, rival] = [cluster.lockspace(`${name}-${size}`), other.lockspace(`${name}-${size}`)]
  const setting: Setting = { cluster, space, rival, size, held, port }
  const step = await prepare(setting)
  const use = onNewNames(async (number) => void (await step(number)))
  const time = async (pair: Pair): Promise<number> =>
    median(await latencies(pair, forMs / ROUNDS / 2))
  await latencies(use, forMs / 2)
  const rounds = []
  while (rounds.length < ROUNDS) rounds.push(compared(await time(use), await time(plain)))
  const { ours, ratio } = medians(rounds)
  return { feature: name, input: `${thousands(size)} ${unit}`, ms: ours, timesPlain: ratio }
}

export function featureTable(rows: readonly FeatureRow[]): string {
  const interfaces = [...new Set(rows.map(({ through }) => through))]
  const cases = Map.groupBy(rows, ({ feature, input }) => `${feature} ${input}`)
  const cells = [...cases.values()].map((all) => [
    all[0]?.feature ?? '',
    all[0]?.input ?? '',
    ...all.flatMap(({ ms, timesPlain }) => [ms.toFixed(3), timesPlain.toFixed(2)]),
  ])
  const table = tableOf(['feature', 'input', ...interfaces.flatMap((one) => [one, '×'])], cells)
  return `${table}ms for one use, and as a multiple (×) of a plain lock and its unlock\n`
}
