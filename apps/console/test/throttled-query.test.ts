import { afterEach, expect, test, vi } from 'vitest'
import { ThrottledQuery } from '../src/queries/throttled-query.ts'

afterEach(() => vi.restoreAllMocks())

/** The seconds at which a page that asks each second starts a query. */
async function startsOf(tookMs: (turn: number) => number) {
  let now = 0
  vi.spyOn(performance, 'now').mockImplementation(() => now)
  const starts: number[] = []
  const query = async () => {
    const turn = starts.push(now / 1_000)
    now += tookMs(turn)
  }
  const paced = new ThrottledQuery(query, { pauseMs: 500, pauseMsMax: 30_000 })
  for (let second = 0; second < 20; second += 1) {
    now = second * 1_000
    await paced.read()
  }
  return starts
}

test('a costly query is repeated less often, but one late answer delays nothing', async () => {
  expect(await startsOf(() => 200)).toEqual([0, 1, 2, 9, 16])
  expect(await startsOf((turn) => (turn % 3 === 1 ? 400 : 5))).toHaveLength(20)
})
