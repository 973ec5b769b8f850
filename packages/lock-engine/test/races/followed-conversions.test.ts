/**
 * A former master carried a conversion out, and its answer was lost. Then the conversion fails, and its holder
 * learns which mode the lock has.
 */
import { expect, test } from 'vitest'
import { nameIndexedBy, Race } from './race.ts'

function prepared(): Race {
  const name = nameIndexedBy([[1, 2, 3, 4], 1], [[2, 3, 4], 2])
  const race = new Race({ nodes: [1, 2, 3, 4], name })
  race.hold(1, 1, 'NL')
  return race
}

test('queueFair: the conversion was carried out, is asked again, and fails', () => {
  const race = prepared()
  race.request(2, 1, 'PR')
  race.request(4, 1, 'CR')
  race.settle()
  const moved = race.convert(2, 1, 'CW', { queueFair: true })
  race.settle('1>2') // Granted in CW by node 1; the answer is lost.
  const beside = race.request(3, 1, 'CW')
  race.settle('1>2')
  expect(race.outcome(beside)).toBe('granted')
  race.convert(4, 1, 'EX')
  race.settle('1>2')
  race.dieMute(1)
  race.change({ members: [2, 3, 4] })
  // However the call ends, its session must not believe in PR beside CW.
  expect(race.completion(moved)?.mode).not.toBe('PR')
})

/** Node 2 asks for EX with PR as its alternate, and is granted PR by node 1; the answer is lost. */
function alternated(options: object = {}): { race: Race; moved: number } {
  const race = prepared()
  race.request(4, 1, 'CR')
  race.request(2, 1, 'PW')
  race.settle()
  const moved = race.convert(2, 1, 'EX', { alternatePR: true, ...options })
  race.settle('1>2')
  const reader = race.request(3, 1, 'PR')
  race.settle('1>2')
  expect(race.outcome(reader)).toBe('granted')
  race.convert(4, 1, 'PW')
  race.settle('1>2')
  return { race, moved }
}

test('alternate: the conversion was carried out in PR, is asked again, and loses a conversion deadlock', () => {
  const { race, moved } = alternated()
  race.dieMute(1)
  race.change({ members: [2, 3, 4] })
  expect(race.completion(moved)?.mode).not.toBe('PW')
})

test('alternate, in an orderly move: as when the master dies', () => {
  const { race, moved } = alternated()
  race.change({ members: [1, 2, 3, 4], leaving: [1] })
  expect(race.completion(moved)?.mode).not.toBe('PW')
})

test('alternate with noDeadlockWait: it is queued, and then cancelled', () => {
  const { race } = alternated({ noDeadlockWait: true })
  race.dieMute(1)
  race.change({ members: [2, 3, 4] })
  race.cancel(2, 1)
  race.settle()
  expect(race.holders()).not.toContain('2 PW')
})
