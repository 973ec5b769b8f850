// @module-tag slow
import { expect, onTestFinished, test, vi } from 'vitest'
import { History } from '../src/queries/history.ts'
import { serve } from './served.ts'

test('the history keeps 15 minutes, marks a gap, and tells a page only what is new', () => {
  const clock = vi.spyOn(Date, 'now')
  onTestFinished(() => clock.mockRestore())
  const history = new History()
  const addAt = (second: number) => {
    clock.mockReturnValue(1_000 * second)
    history.add({ members: [] }, { waiting: 1 })
  }
  for (let second = 10; second <= 1_000; second += 10) addAt(second)
  expect(history.since(0)[0].time).toBe(110)
  addAt(1_060)
  expect(history.since(1_000).map(({ waiting }) => waiting)).toEqual([null, 1])
  addAt(500)
  expect(history.since(1_060).at(-1).time).toBe(500)
})

test('the console takes samples before a page asks', async () => {
  await using served = await serve()
  const status = vi.spyOn(served.cluster, 'status')
  // Each turn asks twice: for the count of held locks, and for the sample.
  await expect.poll(() => status.mock.settledResults.length).toBeGreaterThan(5)
  const { history } = await (await fetch(`${served.address}state`)).json()
  expect(history.filter(({ grantsPerSecond }) => grantsPerSecond !== null)[1]).toBeDefined()
})
