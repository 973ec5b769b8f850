/** A conversion that writes, carried out by a master whose answer is lost, does not write a second time. */
import { expect, test } from 'vitest'
import { nameIndexedBy, Race } from './race.ts'

const all = [1, 2, 3, 4]
const name = nameIndexedBy([all, 3], [[2, 3, 4], 3])
const low = { start: 0n, end: 9n }

function played(terms: object): Race {
  const race = new Race({ nodes: all, name })
  race.hold(1, 1, 'NL')
  race.hold(4, 1, 'EX', terms)
  race.convert(4, 1, 'NL', { writes: 'x' })
  race.settle('1>4')
  const writer = race.request(3, 1, 'EX', { ...terms, useValue: true })
  race.settle('1>4')
  expect(race.value(writer)).toEqual({ text: 'x', valid: true })
  const done = race.unlock(3, 1, { writes: 'y' })
  race.settle('1>4')
  expect(race.outcome(done)).toBe('unlocked')
  return race
}

function read(race: Race): unknown {
  return race.read(3, 2, 'PR')
}

test('explicit owner, orderly move: the newer value stays', () => {
  const race = played({ alone: false, owner: 'a' })
  race.change({ members: all, moves: [[1, 2]] })
  expect(read(race)).toEqual({ text: 'y', valid: true })
})

test('range, orderly leave: the newer value stays', () => {
  const race = played({ range: low })
  race.change({ members: all, leaving: [1] })
  expect(read(race)).toEqual({ text: 'y', valid: true })
})

test('range, the master dies: the older value is not told valid', () => {
  const race = played({ range: low })
  race.dieMute(1)
  race.change({ members: [2, 3, 4] })
  expect(read(race)).not.toEqual({ text: 'x', valid: true })
})

/** Node 4 asks to widen what it has in EX, and writes 'x'. */
function widening(): Race {
  const race = new Race({ nodes: all, name })
  race.hold(1, 1, 'NL')
  race.hold(4, 1, 'EX', { range: low, useValue: true })
  race.convert(4, 1, 'EX', { range: { start: 0n, end: 19n }, writes: 'x' })
  return race
}

/** The master has done this, the answer is lost, and node 3 writes 'y' beside it. */
function widened(): Race {
  const race = widening()
  race.settle('1>4')
  const writer = race.request(3, 1, 'EX', { range: { start: 30n, end: 39n }, useValue: true })
  race.settle('1>4')
  expect(race.value(writer)).toEqual({ text: 'x', valid: true })
  race.unlock(3, 1, { writes: 'y' })
  race.settle('1>4')
  return race
}

test('a wider range, orderly leave: the newer value stays, and its writer is told of it', () => {
  const race = widened()
  race.change({ members: all, leaving: [1] })
  expect(race.ranges()).toContain('4 EX 0-19')
  expect(race.read(3, 2, 'CR', { range: { start: 50n, end: 50n } })).toEqual({
    text: 'y',
    valid: true,
  })
})

test('a wider range, the master dies: the older value is not told valid', () => {
  const race = widened()
  race.dieMute(1)
  race.change({ members: [2, 3, 4] })
  expect(race.ranges()).toContain('4 EX 0-19')
  expect(race.read(3, 2, 'CR', { range: { start: 50n, end: 50n } })).toEqual({
    text: 'x',
    valid: false,
  })
})

test('a wider range that the old master had not heard of is written by the new one', () => {
  const race = widening()
  race.change({ members: all, leaving: [1] })
  expect(race.read(3, 2, 'CR', { range: { start: 50n, end: 50n } })).toEqual({
    text: 'x',
    valid: true,
  })
})
