/** Orphans that are adopted while masters come and go: each is there, and only once. */
import { expect, test } from 'vitest'
import { nameIndexedBy, Race } from './race.ts'

/** Node 1 masters the name and keeps a lock on it; node 2 has left an orphan in EX. */
function prepared(): Race {
  const name = nameIndexedBy([[1, 2, 3], 1], [[2, 3], 3])
  const race = new Race({ nodes: [1, 2, 3], name })
  race.hold(1, 1, 'NL')
  race.leaveOrphan(2, 1, 'EX')
  return race
}

test('an orphan is not lost when its adopter does not hear before the master dies', () => {
  const race = prepared()
  const adopted = race.adopt(3, 1, 'EX')
  race.settle('1>3')
  race.dieMute(1)
  race.change({ members: [2, 3] })
  expect(race.outcome(adopted)).toBe('granted')
  expect(race.holders()).toEqual(['3 EX'])
})

test('an orphan is not lost when it moves before its adopter hears', () => {
  const race = prepared()
  const adopted = race.adopt(3, 1, 'EX')
  race.settle('1>3')
  race.change({ members: [1, 2, 3], leaving: [1] })
  expect(race.outcome(adopted)).toBe('granted')
  expect(race.holders()).toEqual(['1 NL', '3 EX'])
})

test('an orphan that was adopted and unlocked does not come back with its former holder', () => {
  const race = prepared()
  race.adopt(3, 1, 'EX')
  race.settle('1>2')
  const unlock = race.unlock(3, 1)
  const writer = race.request(1, 2, 'EX')
  race.settle('1>2')
  // The former holder could still claim the lock, so the master grants it to nobody.
  expect([race.outcome(unlock), race.outcome(writer)]).toEqual([undefined, undefined])
  race.settle()
  expect([race.outcome(unlock), race.outcome(writer)]).toEqual(['unlocked', 'granted'])
})

test('an orphan that was adopted ends with it, whoever is told first', () => {
  const race = prepared()
  race.adopt(3, 1, 'EX')
  race.settle('1>2')
  const unlock = race.unlock(3, 1)
  race.settle('1>2', '3>1')
  race.dieMute(1)
  race.change({ members: [2, 3] })
  expect(race.outcome(unlock)).toBe('unlocked')
  const again = race.request(3, 2, 'EX', { noQueue: true })
  race.settle()
  expect(race.outcome(again)).toBe('granted')
})

test('an orphan that was adopted stays ended when the next view comes before the first is active', () => {
  const race = prepared()
  race.adopt(3, 1, 'EX')
  race.settle('1>2')
  const unlock = race.unlock(3, 1)
  race.settle('1>2', '3>1')
  race.dieMute(1)
  // Node 3 ends its lock in a view that never becomes active.
  race.install(race.nextView({ members: [2, 3] }), [3])
  expect(race.outcome(unlock)).toBe('unlocked')
  race.change({ members: [2, 3], knowsLastActive: false })
  const again = race.request(3, 2, 'EX', { noQueue: true })
  race.settle()
  expect(race.outcome(again)).toBe('granted')
})

test('an orphan that was adopted and left behind again is adopted again only after the first hears', () => {
  const race = prepared()
  race.adopt(3, 1, 'EX', { persistent: true })
  race.settle('1>2')
  race.close(3)
  const early = race.adopt(1, 2, 'EX')
  race.settle('1>2')
  expect(race.outcome(early)).toBe('not-found')
  race.dieMute(1)
  const again = race.adopt(3, 1, 'EX')
  race.change({ members: [2, 3] })
  race.settle()
  const last = race.adopt(3, 2, 'EX')
  race.settle()
  expect([race.outcome(again), race.outcome(last)].toSorted()).toEqual(['granted', 'not-found'])
})

test('a process that takes the name of the former holder keeps its own orphan', () => {
  const name = nameIndexedBy([[1, 2, 3], 1], [[1, 3], 1], [[2, 3], 3])
  const race = new Race({ nodes: [1, 2, 3], name })
  race.hold(1, 1, 'NL')
  race.leaveOrphan(2, 1, 'CR')
  race.adopt(3, 1, 'CR')
  race.settle()

  // Another start of node 2, whose first lock becomes an orphan too.
  race.die(2)
  race.restart(2)
  race.change({ members: [1, 2, 3] })
  race.leaveOrphan(2, 1, 'CR')
  race.dieMute(1)
  race.change({ members: [2, 3] })
  const writer = race.request(3, 2, 'EX', { noQueue: true })
  race.unlock(3, 1)
  const again = race.adopt(3, 3, 'CR')
  race.settle()
  expect([race.outcome(writer), race.outcome(again)]).toEqual(['denied', 'granted'])
})

test('an adopter whose session ends before it hears leaves a value that is not valid', () => {
  const race = prepared()
  race.adopt(3, 1, 'EX')
  race.settle('1>3')
  race.close(3)
  race.settle()
  expect(race.read(1, 2, 'PR')).toEqual({ text: '', valid: false })
})

test('who keeps to no order is granted when the former holder of an orphan that has ended dies', () => {
  const name = nameIndexedBy([[1, 2, 3, 4], 1], [[2, 3, 4], 4], [[3, 4], 4])
  const race = new Race({ nodes: [1, 2, 3, 4], name })
  const low = { start: 0n, end: 9n }
  race.hold(1, 1, 'NL')
  race.hold(2, 1, 'EX', { persistent: true, range: low })
  race.close(2)
  race.request(4, 1, 'EX', { range: { start: 20n, end: 29n } })
  race.settle()
  // The call is the head of the queue, and another lock of its node blocks it.
  race.request(4, 2, 'EX')
  race.settle()
  const waiter = race.request(4, 3, 'PR', { range: low, anyOrder: true })
  race.adopt(3, 1, 'EX')
  race.settle('1>2')
  const unlock = race.unlock(3, 1)
  race.settle('1>2', '3>1')
  race.dieMute(1)
  const view = race.nextView({ members: [2, 3, 4] })
  race.install(view)
  race.settle('4>2')
  race.activate(view)
  race.settle('4>2')
  // The adopter's final write has ended the orphan, and the former holder does not know.
  expect([race.outcome(unlock), race.outcome(waiter)]).toEqual(['unlocked', undefined])
  race.die(2)
  race.change({ members: [3, 4] })
  expect(race.outcome(waiter)).toBe('granted')
})

test('an adopter whose session ends before it hears spoils no value that it could not have written', () => {
  const race = new Race({ nodes: [1, 2, 3], name: nameIndexedBy([[1, 2, 3], 1]) })
  race.hold(1, 1, 'EX')
  race.convert(1, 1, 'NL', { writes: 'x' })
  race.leaveOrphan(2, 1, 'CR')
  race.adopt(3, 1, 'CR')
  race.settle('1>3')
  race.close(3)
  race.settle()
  expect(race.read(1, 2, 'PR')).toEqual({ text: 'x', valid: true })
})

test('a former holder whose orphan is purged spoils nothing of its adopter, though the master moves', () => {
  const race = new Race({ nodes: [1, 2, 3], name: nameIndexedBy([[1, 2, 3], 1], [[2, 3], 3]) })
  race.hold(1, 1, 'EX')
  race.convert(1, 1, 'NL', { writes: 'x' })
  race.leaveOrphan(2, 1, 'EX')
  const adopted = race.adopt(3, 1, 'EX', { useValue: true })
  race.settle('1>2')
  expect(race.value(adopted)).toEqual({ text: 'x', valid: true })
  race.call(2, { kind: 'purge', call: 900, node: 2 })
  race.settle('1>2', '2>1')
  race.change({ members: [1, 2, 3], leaving: [1] })
  expect(race.holders()).toContain('3 EX')
  race.convert(3, 1, 'NL')
  expect(race.read(1, 2, 'PR')).toEqual({ text: 'x', valid: true })
})

/** Session 1 of node 1 has left an orphan below the name; the next session holds the name for owner `tx`. */
function preparedBelow(owner: string | undefined): Race {
  const race = new Race({ nodes: [1, 2], name: nameIndexedBy([[1, 2], 1]) })
  const left = owner === undefined ? {} : { alone: false, owner }
  race.request(1, 1, 'NL', left)
  race.request(1, 2, 'CR', { ...left, ...child, persistent: true })
  race.close(1)
  race.request(1, 1, 'NL', { alone: false, owner: 'tx' })
  race.request(1, 2, 'NL')
  return race
}

const child = { resource: { space: 's', name: 'child' }, parent: 1 }

test('an adopted lock is below the parent that its adopter named', () => {
  const race = preparedBelow('tx')
  const adopted = race.adopt(1, 3, 'CR', { ...child, owner: 'tx' })
  const parent = race.unlock(1, 1)
  expect([race.outcome(adopted), race.outcome(parent)]).toEqual(['granted', 'refused'])
  const unlocks = [race.unlock(1, 3), race.unlock(1, 1)]
  expect(unlocks.map((call) => race.outcome(call))).toEqual(['unlocked', 'unlocked'])
})

test.each([
  ['of an owner', 'tx', 'without one', { parent: 2 }],
  ['without an owner', undefined, 'of one', { parent: 1, owner: 'tx' }],
  ['of an owner', 'other', 'of another', { parent: 1, owner: 'tx' }],
])('an orphan %s (%s) does not come below a lock %s', (_whose, owner, _other, place) => {
  const race = preparedBelow(owner)
  const adopt = race.adopt(1, 3, 'CR', { ...child, ...place })
  expect(race.outcome(adopt)).toBe('not-found')
})
