/**
 * Cold-start latency: most programs take their locks with code that has hardly run, or not recently. Each
 * round uses fresh processes on both sides. The client connects with default options.
 */

import getPort from 'get-port'
import { type Compared, compared, inMs, medians, withNote } from '../measure/compare.ts'
import type { Finding, MeasureOptions, Row } from '../measure/row.ts'
import { startRedis } from '../peers/redis.ts'
import { untilListening } from '../peers/server.ts'
import { makeTempDir, removeTempDir } from '../peers/temp-dir.ts'
import { type BenchChild, startChild } from '../sides/start-child.ts'

const ROUNDS = 9
const QUIET_ROUNDS = 3
const QUIET_MS = 60_000
/** A quick run waits for a shorter time, and says so. */
const QUIET_SHARE = 30
/** The pause between two clients, so that each has the machine for itself. */
const APART_MS = 500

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

async function measureStart(): Promise<Finding> {
  const seconds: Compared[] = []
  const hundreds: Compared[] = []
  for (let round = 0; round < ROUNDS; round += 1) {
    const [ours, theirs] = [await openHoldfast(), await openRedis()]
    seconds.push(compared(ours.inSecondMs, theirs.inSecondMs))
    hundreds.push(compared(ours.inHundredMs, theirs.inHundredMs))
    await Promise.all([ours.end(), theirs.end()])
  }
  return withNote(
    inMs(medians(seconds)),
    `the first 100 locks ${medians(hundreds).ratio.toFixed(2)}`,
  )
}

async function measureQuiet({ forMs }: MeasureOptions): Promise<Finding> {
  const quietMs = Math.min(QUIET_MS, QUIET_SHARE * forMs)
  const pairs: (readonly [ColdClient, ColdClient])[] = []
  for (let round = 0; round < QUIET_ROUNDS; round += 1) {
    pairs.push([await openHoldfast(), await openRedis()])
  }
  // All are quiet at the same time, and wake up one by one.
  const woken = pairs.flat().map(({ side }, at) => {
    side.send(String(quietMs + at * APART_MS))
    return side.receive()
  })
  const figures = (await Promise.all(woken)).map(Number)
  const rounds = pairs.map((_, round) =>
    compared(figures[2 * round] ?? Number.NaN, figures[2 * round + 1] ?? Number.NaN),
  )
  await Promise.all(pairs.flat().map((coldClient) => coldClient.end()))
  const { ratio, detail } = inMs(medians(rounds))
  const less = quietMs < QUIET_MS ? `; quiet for ${quietMs / 1_000} s only` : ''
  return { ratio, detail: detail + less }
}

/** A new client of a new server. It has taken its first locks, and some more. */
interface ColdClient {
  /** The median latency in the first second, and that of the first hundred locks. */
  readonly inSecondMs: number
  readonly inHundredMs: number
  readonly side: BenchChild
  end(): Promise<void>
}

async function openHoldfast(): Promise<ColdClient> {
  const folder = makeTempDir()
  const port = await getPort()
  const daemon = startChild('daemon', port, folder)
  await untilListening(port)
  return coldClient('holdfast', `ws://127.0.0.1:${port}`, async () => {
    await daemon[Symbol.asyncDispose]()
    removeTempDir(folder)
  })
}

async function openRedis(): Promise<ColdClient> {
  const server = await startRedis()
  return coldClient('redis', String(server.port), () => server[Symbol.asyncDispose]())
}

async function coldClient(
  system: string,
  where: string,
  endServer: () => PromiseLike<void>,
): Promise<ColdClient> {
  const side = startChild('newcomer', system, where)
  const inSecondMs = Number(await side.receive())
  const inHundredMs = Number(await side.receive())
  const end = async (): Promise<void> => {
    await side[Symbol.asyncDispose]()
    await endServer()
  }
  return { inSecondMs, inHundredMs, side, end }
}
