import { fnv1a } from '@holdfast/primitives'
import { expect, test } from 'vitest'
import { CompactTable } from '../src/compact/compact-table.ts'
import type { CompactLock } from '../src/model/compact-lock.ts'
import { hashOfName, hashOfRoot, keyOf } from '../src/model/resource-key.ts'

const common = { space: 's', era: 1, takenOver: 0, entryAt: 1, label: undefined }

function lockOn(name: string): CompactLock {
  return { name, common, session: 0, lock: 0, terms: 0, counter: 0, since: 0 }
}

function namesOfOneHash(): readonly [string, string] {
  const seen = new Map<number, string>()
  for (let number = 0; ; number += 1) {
    const name = (number * 7_919).toString(36)
    const first = seen.getOrInsert(hashOfName(name, 0) >>> 2, name)
    if (first !== name) return [first, name]
  }
}

test('names of one hash are kept apart, whichever comes or goes', () => {
  const names = namesOfOneHash()
  // Each digit is one of four changes.
  for (let steps = 0; steps < 4 ** 5; steps += 1) {
    const [table, model] = [new CompactTable(), new Map<string, CompactLock>()]
    for (const step of [...steps.toString(4).padStart(5, '0')].map(Number)) {
      const lock = { ...lockOn(names[step & 1] as string), counter: model.size }
      table[step < 2 ? 'put' : 'remove'](lock)
      if (step < 2) model.set(lock.name, lock)
      else model.delete(lock.name)
      for (const name of names) expect(table.get('s', name)).toBe(model.get(name))
    }
    expect([table.size, ...table]).toEqual([model.size, ...model.values()])
  }
})

test('a resource has the hash of its key, so all releases agree on its directory node', () => {
  for (const name of ['a', '\xff\0', 'n'.repeat(255)])
    expect(hashOfRoot({ space: 'orders', name })).toBe(fnv1a(keyOf({ space: 'orders', name })))
})
