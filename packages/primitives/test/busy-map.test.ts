import { expect, test } from 'vitest'
import { BusyMap } from '../src/internal.ts'

test('an iteration sees the entries that stay, in order, however many others come and go', () => {
  const map = new BusyMap<number, { readonly name: string }>()
  for (const [key, name] of [...'abcd'].entries()) map.set(key, { name })
  const values = map.values()
  expect(values.next().value).toEqual({ name: 'a' })
  for (let key = 10; key < 20_000; key += 1) {
    map.set(key, { name: 'passing' })
    map.delete(key)
  }
  map.delete(1)
  map.set(2, { name: 'new c' })
  expect([...values].map(({ name }) => name)).toEqual(['new c', 'd'])
  expect([...map.values()].map(({ name }) => name)).toEqual(['a', 'new c', 'd'])
  expect([map.size, map.has(1), map.get(3)]).toEqual([3, false, { name: 'd' }])
})
