/** What an open console costs another client of its node. No browser runs, because that would only compete for processors. */

import { connect } from '@holdfast/client'
import { type Compared, compared, inMs, medians, WARM_UP_MS } from '../measure/compare.ts'
import { runLanes } from '../measure/lanes.ts'
import type { Finding, MeasureOptions, Row } from '../measure/row.ts'
import { holdMany, openSessions } from '../sides/hold-many.ts'
import { startSide } from '../sides/start-side.ts'
import { CLIENT_TOKEN } from '../sides/tokens.ts'
import { unlocking } from './client.ts'

const LOCKS = 100_000
const WAITS = 100
/** Only one lock has this in its name, so each search reads all names. */
const SEARCH = `order/${LOCKS - 1}`
const ROUNDS = 9
/** The page repeats its rarest request within this time. */
const ROUND_MS_MIN = 2_000

export const consoleRows: readonly Row[] = [
  {
    name: 'console',
    what: 'an open console, 100,000 locks, 100 waits and a search: mean latency of another client',
    against: 'the same while no page is open',
    atMost: 1.1,
    measure,
  },
]

async function measure({ forMs }: MeasureOptions): Promise<Finding> {
  await using stack = new AsyncDisposableStack()
  const address = await stack.use(startSide('node')).hear()
  const open = async () => stack.use(await connect(address, { token: CLIENT_TOKEN }))
  await holdMany(LOCKS, await openSessions(LOCKS, open))
  const waiter = (await open()).lockspace('bench')
  for (let at = 0; at < WAITS; at += 1) waiter.acquire(`order/${at}`).catch(() => undefined)
  const pair = unlocking((await open()).lockspace('other'))
  const page = stack.use(startSide('console', address, SEARCH))
  await page.hear()
  // The mean has the pauses that queries cause. The median would hide them.
  const meanMs = async (ms: number): Promise<number> =>
    1_000 / (await runLanes(pair, 1, ms)).pairsPerSecond
  const withPage = async (ms: number): Promise<number> => {
    page.say('open')
    const mean = await meanMs(ms)
    page.say('close')
    const answers = await page.hear()
    if (answers.includes(`bench/${SEARCH}`) && answers.includes('"arrows"')) return mean
    throw new Error(`the page did not get its answers: ${answers.slice(-200)}`)
  }
  await withPage(2 * WARM_UP_MS)
  const roundMs = Math.max(ROUND_MS_MIN, forMs / 2)
  const rounds: Compared[] = []
  while (rounds.length < ROUNDS)
    rounds.push(compared(await withPage(roundMs), await meanMs(roundMs)))
  return inMs(medians(rounds))
}
