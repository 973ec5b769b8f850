/**
 * Measures what an open console costs another client of its node. Host noise exceeds the target bound, so one
 * client alternates rapidly between two identical nodes. No browser runs. The console's process delays both
 * sides, so its CPU share is reported too.
 */
import { connect } from '@holdfast/client'
import { compared, inMs } from '../measure/compare.ts'
import { type Pair, runLanes } from '../measure/lanes.ts'
import type { Finding, MeasureOptions, Row } from '../measure/row.ts'
import { holdMany, openSessions } from '../sides/hold-many.ts'
import { unlocking } from '../sides/holdfast.ts'
import { startChild } from '../sides/start-child.ts'
import { CLIENT_TOKEN } from '../sides/tokens.ts'

const LOCKS = 100_000
const WAITS = 100
/** Only one lock has this in its name, so each search reads all names. */
const SEARCH = `order/${LOCKS - 1}`
const WARM_UP_MS = 6_000
const TURN_MS = 10
/** The page repeats a search only every few seconds, so this row runs longer than others by this factor. */
const LONGER = 8

export const consoleRows: readonly Row[] = [
  {
    name: 'console',
    what: 'an open console, 100,000 locks, 100 waits and a search: mean latency of another client',
    against: 'the same at a node without a console',
    atMost: 1.1,
    measure,
  },
]

async function measure({ forMs }: MeasureOptions): Promise<Finding> {
  await using stack = new AsyncDisposableStack()
  const [watched, plain] = [await startLoaded(stack), await startLoaded(stack)]
  const page = stack.use(startChild('console', watched.address, SEARCH))
  await page.receive()
  await interleaved([watched.pair, plain.pair], WARM_UP_MS)
  const cpuBefore = await page.cpuMs()
  const [ours = 0, theirs = 0] = await interleaved([watched.pair, plain.pair], LONGER * forMs)
  const share = (100 * ((await page.cpuMs()) - cpuBefore)) / (LONGER * forMs)
  page.send('tell')
  const answers = await page.receive()
  if (!answers.includes(`bench/${SEARCH}`) || !answers.includes('"arrows"')) {
    throw new Error(`the page did not get its answers: ${answers.slice(-200)}`)
  }
  const { ratio, detail } = inMs(compared(ours, theirs))
  return { ratio, detail: `${detail}; the console took ${share.toFixed(1)} % of a processor` }
}

async function startLoaded(stack: AsyncDisposableStack): Promise<{ address: string; pair: Pair }> {
  const address = await stack.use(startChild('node')).receive()
  const open = async () => stack.use(await connect(address, { token: CLIENT_TOKEN }))
  await holdMany(LOCKS, await openSessions(LOCKS, open))
  const waiter = (await open()).lockspace('bench')
  for (let at = 0; at < WAITS; at += 1) waiter.acquire(`order/${at}`).catch(() => undefined)
  return { address, pair: unlocking((await open()).lockspace('other')) }
}

/** The mean time of each pair, ms. A median would hide the pauses that queries cause. */
async function interleaved(pairs: readonly Pair[], forMs: number): Promise<readonly number[]> {
  const sides = pairs.map((pair) => ({ pair, count: 0, ms: 0 }))
  for (const end = performance.now() + forMs; performance.now() < end;) {
    for (const side of sides) {
      const ran = await runLanes(side.pair, 1, TURN_MS)
      side.count += ran.pairs
      side.ms += (1_000 * ran.pairs) / ran.pairsPerSecond
    }
  }
  return sides.map(({ count, ms }) => ms / count)
}
