import { expect, test } from 'vitest'
import { nextPingAt } from '../src/model/limits.ts'

test('clients with different monotonic clocks ping in the same slot of the wall clock', () => {
  const onWall = (now: number, offset: number): number => nextPingAt(now, 400, offset) + offset
  expect([onWall(7, 50_000), onWall(40_030, 10_033), onWall(99, 50_000)]).toEqual([
    50_400, 50_400, 50_400,
  ])
})

test.each([400, 333.3, 50, 1])('an interval of %f ms never grows, and shrinks by little', (ms) => {
  for (let now = 0; now < 500; now += 0.7) {
    const next = nextPingAt(now, ms, 1_234.5)
    expect(next).toBeLessThanOrEqual(now + ms)
    expect(next).toBeGreaterThan(now + 0.7 * ms)
  }
})
