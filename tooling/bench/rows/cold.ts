/**
 * Cold-start latency: most programs take their locks with code that has hardly run, or not recently. Each
 * round uses fresh processes on both sides. The client connects with default options.
 */
import getPort from 'get-port'
import { type Side, startSide } from '../measure/baselines.ts'
import { type Compared, compared, inMs, median, medians, withNote } from '../measure/compare.ts'
import type { Finding, MeasureOptions, Row } from '../measure/row.ts'
import { untilListening } from '../peers/server.ts'
import { makeTempDir, removeTempDir } from '../peers/temp-dir.ts'
import { startChild } from '../sides/start-child.ts'
import { onRedis, startClients } from './sides.ts'

const ROUNDS = 9
const FIRST = 100
const QUIET_MS = 60_000
/** A quick run waits for a shorter time, and says so. */
const QUIET_SHARE = 30

export const coldRows: readonly Row[] = [
  {
    name: 'cold-start',
    what: 'first second of a new client on a new node, 1 in flight, median',
    against: 'Redis, as new',
    atMost: 3,
    measure: measureStart,
  },
  {
    name: 'cold-quiet',
    what: 'first 100 locks after a quiet minute, 1 in flight, median',
    against: 'Redis, after the same minute',
    atMost: 3,
    measure: measureQuiet,
  },
]

const onNewDaemon: Side = async (parts) => {
  const port = await getPort()
  parts.use(startChild('daemon', port, parts.adopt(makeTempDir(), removeTempDir)))
  await untilListening(port)
  return startClients(parts, { system: 'holdfast' }, [`ws://127.0.0.1:${port}`])
}

/** The latencies of a side's first second, or of a second that follows it after `quietMs`. */
async function coldTimes(side: Side, quietMs = 0): Promise<readonly number[]> {
  await using started = await startSide(side)
  const { times } = await started.time('latency', 1_000)
  if (quietMs === 0) return times
  await started.time('idle', quietMs)
  return (await started.time('latency', 1_000)).times
}

function compareFirst(ours: readonly number[], theirs: readonly number[]): Compared {
  return compared(median(ours.slice(0, FIRST)), median(theirs.slice(0, FIRST)))
}

async function measureStart(): Promise<Finding> {
  const seconds: Compared[] = []
  const firsts: Compared[] = []
  for (let round = 0; round < ROUNDS; round += 1) {
    const [ours, theirs] = [await coldTimes(onNewDaemon), await coldTimes(onRedis({}))]
    seconds.push(compared(median(ours), median(theirs)))
    firsts.push(compareFirst(ours, theirs))
  }
  const note = `the first ${FIRST} locks ${medians(firsts).ratio.toFixed(2)}`
  return withNote(inMs(medians(seconds)), note)
}

async function measureQuiet({ forMs }: MeasureOptions): Promise<Finding> {
  const quietMs = Math.min(QUIET_MS, QUIET_SHARE * forMs)
  const [ours, theirs] = [
    await coldTimes(onNewDaemon, quietMs),
    await coldTimes(onRedis({}), quietMs),
  ]
  const finding = inMs(compareFirst(ours, theirs))
  return quietMs < QUIET_MS ? withNote(finding, `quiet for ${quietMs / 1_000} s only`) : finding
}
