/** A table rehashes all its entries at once, so the size of the largest one bounds a step. */
import { expect, onTestFinished, test } from 'vitest'
import { BusyMap, NumberMap, ShardedMap } from '../src/internal.ts'

const COUNT = 150_000
const numbers = Array.from({ length: COUNT }, (_, at) => at)
const maps = [
  { name: 'ShardedMap of names', create: () => new ShardedMap(), keyOf: (at) => `order/${at}` },
  { name: 'ShardedMap of numbers', create: () => new ShardedMap(), keyOf: Number },
  { name: 'BusyMap', create: () => new BusyMap(), keyOf: Number },
  { name: 'NumberMap', create: () => new NumberMap(), keyOf: Number },
]

test.each(maps)('a $name has no large table', ({ create, keyOf }) => {
  let largest = 0
  for (const [table, method] of [
    [Map.prototype, 'set'],
    [Array.prototype, 'fill'],
  ]) {
    const original = table[method]
    table[method] = function measured(...given) {
      largest = Math.max(largest, this.size ?? this.length)
      return original.apply(this, given)
    }
    onTestFinished(() => {
      table[method] = original
    })
  }
  const map = create()
  for (const at of numbers) map.set(keyOf(at), { at })
  expect(largest).toBeLessThanOrEqual(32_768)
})

test.each(maps)('a large $name gives each entry once while it is emptied', ({ create, keyOf }) => {
  const map = create()
  for (const at of numbers) map.set(keyOf(at), {})
  for (const at of numbers) map.set(keyOf(at), { at })
  expect(map.size).toBe(COUNT)
  const seen: number[] = []
  for (const item of map.scan?.() ?? map.values()) {
    const key = keyOf(item.at ?? item)
    if (map.has(key)) seen.push(map.get(key).at)
    map.delete(key)
  }
  if (!(map instanceof BusyMap)) seen.sort((a, b) => a - b)
  expect([map.size, seen.length, seen.every((one, at) => one === at)]).toEqual([0, COUNT, true])
})

test('a small ShardedMap keeps its order through many deletions, and an iteration sees each', () => {
  const map = new ShardedMap()
  const churn = () => {
    for (let at = 0; at < 10_000; at += 1) {
      map.set(at, at)
      map.delete(at)
    }
  }
  for (const name of ['a', 'b', 'c']) map.set(name, name)
  churn()
  const values = map.values()
  expect(values.next().value).toBe('a')
  churn()
  map.delete('b')
  expect([...values]).toEqual(['c'])
})
