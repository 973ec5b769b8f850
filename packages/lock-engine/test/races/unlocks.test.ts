/** Unlocks that are under way while more is asked of the same lock. */
import { expect, test } from 'vitest'
import { nameIndexedBy, Race } from './race.ts'

/** Node 1 masters the name, node 2 holds it in EX and is about to hear of its unlock. */
function unlocking(): Race {
  const race = new Race({ nodes: [1, 2], name: nameIndexedBy([[1, 2], 1]) })
  race.request(1, 1, 'NL')
  race.request(2, 1, 'EX', { useValue: true })
  race.settle()
  race.unlock(2, 1)
  return race
}

test('an unlock that joins another one ends with it', () => {
  const race = unlocking()
  race.call(2, { kind: 'unlock', call: 99, lock: 1, force: true })
  race.settle()
  expect(race.completion(99)).toMatchObject({ outcome: 'unlocked' })
})

test.each([
  ['value', { value: Uint8Array.of(120) }],
  ['mark', { invalidate: true }],
])(
  'an unlock that joins another one may bring no %s: the first has said what it writes',
  (_what, more) => {
    const race = unlocking()
    const call = { kind: 'unlock', call: 99, lock: 1, force: true, ...more } as const
    race.call(2, call)
    race.settle()
    expect(race.outcome(99)).toBe('refused')
  },
)

test('a lock is still held when all below it is gone, though its own unlock is on the way', () => {
  const race = new Race({ nodes: [1, 2], name: nameIndexedBy([[1, 2], 1]) })
  race.request(1, 1, 'NL')
  race.request(2, 1, 'CR')
  race.settle()
  race.hold(2, 2, 'CR', { resource: { space: 's', name: 'child' }, parent: 1 })
  race.call(2, { kind: 'unlock', call: 99, lock: 1, subtree: 'below' })
  const unlock = race.unlock(2, 1)
  race.settle()
  expect(race.completion(99)).toMatchObject({ outcome: 'unlocked', mode: 'CR', also: [2] })
  expect(race.completion(unlock)?.mode).toBeUndefined()
})

test.each([
  ['to a lower mode elsewhere', 'PR', {}],
  ['with an alternate', 'EX', { alternatePR: true }],
  ['with demote', 'EX', { demote: true }],
] as const)(
  'a value is not given with the unlock of a lock that converts %s',
  (_how, mode, more) => {
    const race = new Race({ nodes: [1, 2], name: nameIndexedBy([[1, 2], 1]) })
    race.request(1, 1, 'EX', { range: { start: 10n, end: 19n } })
    race.request(2, 1, 'EX', { range: { start: 0n, end: 9n } })
    race.settle()
    race.convert(2, 1, mode, { range: { start: 0n, end: 19n }, ...more })
    const unlock = race.unlock(2, 1, { writes: 'x' })
    race.settle()
    expect(race.outcome(unlock)).toBe('refused')
  },
)
