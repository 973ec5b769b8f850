// @module-tag slow
import { expect, test } from 'vitest'
import { createRandom } from '../src/index.ts'
import { NumberMap } from '../src/internal.ts'

test.each([20, 500])('among %i keys, it has what a `Map` has after each step', (keys) => {
  const random = createRandom(1)
  const map = new NumberMap<number>()
  const expected = new Map<number, number>()
  for (let step = 1; step <= 10_000; step += 1) {
    // Some keys are further apart than 32 bits can hold.
    const key = (1 + random.below(keys)) * (random.chance(1, 2) ? 1 : 2 ** 33 + 1)
    // The map fills and empties in turn, so that it grows and shrinks.
    const mayFill = Math.floor(step / 2_000) % 2 === 0
    if (random.chance(mayFill ? 3 : 1, 4)) {
      map.set(key, step)
      expected.set(key, step)
    } else expect(map.delete(key)).toBe(expected.delete(key))
    const other = 1 + random.below(keys)
    const found = [map.size, map.has(other), map.get(other)]
    expect(found).toEqual([expected.size, expected.has(other), expected.get(other)])
  }
  const sorted = [...expected].sort(([one], [another]) => one - another)
  expect(map.keys()).toEqual(sorted.map(([key]) => key))
  expect(map.values()).toEqual(sorted.map(([, value]) => value))
  expect(new Set(map.each())).toEqual(new Set(expected.values()))
  map.clear()
  expect([map.size, map.keys(), map.has(1)]).toEqual([0, [], false])
})

test('numbers that all belong into the same slots are found, too', () => {
  const map = new NumberMap<number>()
  const keys = Array.from({ length: 100 }, (_, index) => 5 + index * 2 ** 32)
  for (const key of keys) map.set(key, key)
  map.delete(5)
  map.set(keys[99] ?? 0, 7)
  expect([map.size, map.get(5), map.get(keys[50] ?? 0)]).toEqual([99, undefined, keys[50]])
  expect(map.keys()).toEqual(keys.slice(1))
  expect(map.each()).toContain(7)
  expect([map.delete(keys[99] ?? 0), map.has(keys[99] ?? 0)]).toEqual([true, false])
})

test('very many values come in no order, but all of them', () => {
  const map = new NumberMap<number>()
  for (let key = 20_000; key > 0; key -= 1) map.set(key, key)
  expect([...map.each()].sort((one, other) => one - other)).toEqual(map.values())
})

test('a value may be undefined', () => {
  const map = new NumberMap<undefined>()
  map.set(7, undefined)
  expect([map.has(7), map.get(7), map.has(8)]).toEqual([true, undefined, false])
})

test('a scan gives each key that stays exactly once, while the map grows', () => {
  const map = new NumberMap<number>()
  const keys = Array.from({ length: 20_000 }, (_, at) => at * at)
  for (const key of keys) map.set(key, 0)
  const seen: number[] = []
  for (const key of map.scan()) {
    if (map.get(key) === 0) map.set(2 ** 30 + seen.push(key), 1)
  }
  expect(seen.sort((a, b) => a - b)).toEqual(keys)
})
