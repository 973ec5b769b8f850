/** The value block that a reader gets after a change of master in the middle of another operation. */
import { expect, test } from 'vitest'
import { nameIndexedBy, Race } from './race.ts'

const valued = { useValue: true }

/** Whether the node has another lock on the name: then it tells its locks for certain. */
const companies = ['alone on its node', 'beside another lock of its node'] as const

test('a value is not valid when its writer dies in the view in which its master leaves', () => {
  const name = nameIndexedBy([[1, 2, 3, 4], 1], [[2, 4], 2])
  const race = new Race({ nodes: [1, 2, 3, 4], name })
  race.hold(1, 1, 'NL')
  race.request(2, 1, 'NL', valued)
  race.request(3, 1, 'EX', valued)
  race.settle()
  race.convert(3, 1, 'NL', { writes: 'first' })
  race.settle()
  const writer = race.convert(3, 1, 'EX', valued)
  race.settle()
  expect(race.outcome(writer)).toBe('granted')

  // The old master hands the value over, but node 3 may have meant to write another one.
  race.die(3)
  race.change({ members: [1, 2, 4], leaving: [1] })
  expect(race.read(4, 1, 'PR')).toEqual({ text: 'first', valid: false })
  expect(race.holders()).toEqual(['1 NL', '2 NL', '4 PR'])
})

test.each(companies)('an unlock that a second master hears again writes once, %s', (company) => {
  const name = nameIndexedBy([[1, 2, 3, 4], 1], [[2, 3, 4], 4])
  const race = new Race({ nodes: [1, 2, 3, 4], name })
  race.hold(1, 1, 'NL')
  if (company === 'beside another lock of its node') race.request(2, 2, 'NL')
  race.request(2, 1, 'EX', valued)
  race.settle()
  const second = race.request(3, 1, 'EX', valued)
  race.settle()

  // Node 1 has applied the unlock and let node 3 write, while its answer to node 2 is slow.
  const unlock = race.unlock(2, 1, { writes: 'old' })
  race.settle('1>2')
  expect(race.value(second)).toEqual({ text: 'old', valid: true })
  race.convert(3, 1, 'NL', { writes: 'new' })
  race.settle('1>2')
  expect(race.outcome(unlock)).toBeUndefined()

  // Node 2 must tell the next master of its unlock again.
  race.change({ members: [1, 2, 3, 4], leaving: [1] })
  expect(race.outcome(unlock)).toBe('unlocked')
  expect(race.read(4, 1, 'PR')).toEqual({ text: 'new', valid: true })
})

test.each(companies)('a reader that has unlocked does not vouch for its copy, %s', (company) => {
  const name = nameIndexedBy([[1, 2, 3, 4], 1], [[2, 3, 4], 4])
  const race = new Race({ nodes: [1, 2, 3, 4], name })
  race.hold(1, 1, 'NL')
  race.hold(3, 2, 'EX', valued)
  race.convert(3, 2, 'NL', { writes: 'old' })
  race.settle()
  if (company === 'beside another lock of its node') race.request(2, 2, 'NL')
  expect(race.read(2, 1, 'PR')).toEqual({ text: 'old', valid: true })
  const writer = race.request(3, 1, 'EX', valued)
  race.settle()

  // Node 2 gives way; its answer is slow. Node 3 writes and has gone before the master dies.
  const unlock = race.unlock(2, 1)
  race.settle('1>2')
  expect(race.outcome(writer)).toBe('granted')
  const last = race.unlock(3, 1, { writes: 'new' })
  race.settle('1>2')
  expect(race.outcome(last)).toBe('unlocked')
  race.dieMute(1)
  race.change({ members: [2, 3, 4] })

  expect(race.outcome(unlock)).toBe('unlocked')
  expect(race.read(4, 1, 'PR')?.valid).toBe(false)
  expect(race.holders().filter((held) => !held.endsWith('NL'))).toEqual(['4 PR'])
})

test('a holder that took no copy of the value counts its writes as the master does', () => {
  const name = nameIndexedBy([[1, 2, 3, 4, 5], 1], [[2, 3, 4, 5], 2], [[3, 4, 5], 5])
  const race = new Race({ nodes: [1, 2, 3, 4, 5], name })
  race.hold(1, 1, 'NL')
  race.hold(4, 1, 'EX', valued)
  for (const writes of ['a', 'b', 'c']) {
    race.convert(4, 1, 'EX', { writes })
    race.settle()
  }
  race.release(4, 1)
  race.hold(3, 1, 'EX')

  // The new master learns from node 3 alone how often the value was written.
  race.die(1)
  race.change({ members: [2, 3, 4, 5] })
  race.convert(3, 1, 'NL', { writes: 'old' })
  race.settle()
  expect(race.read(4, 2, 'EX')).toEqual({ text: 'old', valid: true })
  race.unlock(4, 2, { writes: 'new' })
  race.settle()

  // Were the count of node 3 ahead, its copy would pass for the newer one now.
  race.change({ members: [2, 3, 4, 5], leaving: [2] })
  expect(race.read(4, 3, 'PR')).toEqual({ text: 'new', valid: true })
})

test('a value that was handed over is not valid when its writer died before it told of its lock', () => {
  const name = nameIndexedBy([[1, 2, 3, 4], 1], [[2, 3, 4], 2], [[2, 4], 2])
  const race = new Race({ nodes: [1, 2, 3, 4], name })
  race.hold(1, 1, 'NL')
  race.hold(3, 1, 'EX', valued)
  const write = race.convert(3, 1, 'EX', { writes: 'old' })
  race.settle()
  expect(race.outcome(write)).toBe('granted')

  // Node 3 installs, which makes the view active, and dies before its record has left.
  const second = race.nextView({ members: [1, 2, 3, 4], leaving: [1] })
  race.install(second)
  race.dieMute(3)
  race.settle()
  race.activate(second)
  race.settle()
  race.change({ members: [1, 2, 4], leaving: [1] })

  expect(race.read(4, 1, 'PR')).toEqual({ text: 'old', valid: false })
})

test('a value that was marked not valid stays so when its master dies too', () => {
  const name = nameIndexedBy([[1, 2, 3, 4, 5], 1], [[2, 3, 5], 2], [[3, 5], 5])
  const race = new Race({ nodes: [1, 2, 3, 4, 5], name })
  race.hold(1, 1, 'NL')
  race.hold(3, 1, 'EX', valued)
  race.convert(3, 1, 'NL', { writes: 'first' })
  race.settle()
  race.hold(4, 1, 'EX', valued)

  // A writer is lost: the value is not valid from now on.
  race.die(1, 4)
  race.change({ members: [2, 3, 5] })
  expect(race.read(5, 1, 'NL')).toEqual({ text: 'first', valid: false })

  // Node 3 reads again without the value, so its copy is still the one that was valid once.
  const again = race.convert(3, 1, 'PR')
  race.settle()
  expect(race.outcome(again)).toBe('granted')
  race.die(2)
  race.change({ members: [3, 5] })
  expect(race.read(5, 2, 'PR')).toEqual({ text: 'first', valid: false })
})

/** Node 3 holds EX under master 1, and node 2 is to follow when node 1 leaves. */
function raceOfWriter(company: (typeof companies)[number]): Race {
  const name = nameIndexedBy([[1, 2, 3], 1], [[2, 3], 2])
  const race = new Race({ nodes: [1, 2, 3], name })
  race.hold(1, 1, 'NL')
  if (company === 'beside another lock of its node') race.request(3, 2, 'NL')
  race.hold(3, 1, 'EX', valued)
  return race
}

test.each(companies)('an unlock on its way to a master that leaves still writes, %s', (company) => {
  const race = raceOfWriter(company)
  const unlock = race.unlock(3, 1, { writes: 'y' })
  race.change({ members: [1, 2, 3], leaving: [1] })
  expect(race.outcome(unlock)).toBe('unlocked')
  expect(race.read(2, 1, 'PR')).toEqual({ text: 'y', valid: true })
})

test.each(companies)('an unlock writes after a write that it followed too late, %s', (company) => {
  const race = raceOfWriter(company)
  // The conversion reaches node 1 before that gives the name up; the unlock behind it does not.
  race.convert(3, 1, 'EX', { writes: 'x' })
  race.cluster.deliver('3>1', 1)
  const unlock = race.unlock(3, 1, { writes: 'y' })
  race.change({ members: [1, 2, 3], leaving: [1] })
  expect(race.outcome(unlock)).toBe('unlocked')
  expect(race.read(2, 1, 'PR')).toEqual({ text: 'y', valid: true })
})

test.each(companies)(
  'an unlock under way writes although a second view comes first, %s',
  (company) => {
    const name = nameIndexedBy([[1, 2, 3, 4], 1], [[2, 3, 4], 2], [[2, 3], 2])
    const race = new Race({ nodes: [1, 2, 3, 4], name })
    race.hold(1, 1, 'NL')
    if (company === 'beside another lock of its node') race.request(3, 2, 'NL')
    race.request(3, 1, 'EX', valued)
    race.settle()
    const unlock = race.unlock(3, 1, { writes: 'y' })
    // Node 1 hands over; node 2 cannot open, because node 4 is slow to tell it everything, and dies.
    const second = race.nextView({ members: [1, 2, 3, 4], leaving: [1] })
    race.install(second)
    race.settle('4>2')
    race.activate(second)
    race.settle('4>2')
    race.die(4)
    race.change({ members: [1, 2, 3], leaving: [1] })
    expect(race.outcome(unlock)).toBe('unlocked')
    expect(race.read(2, 1, 'PR')).toEqual({ text: 'y', valid: true })
  },
)

test('what was written on the way down is not lost with the lock when the master leaves in order', () => {
  const name = nameIndexedBy([[1, 2, 3], 1], [[2, 3], 3])
  const race = new Race({ nodes: [1, 2, 3], name })
  race.request(1, 1, 'NL')
  race.request(2, 1, 'EX', { useValue: true })
  race.settle()
  const down = race.convert(2, 1, 'NL', { writes: 'x' })
  expect(race.outcome(down)).toBe('granted')
  const unlock = race.unlock(2, 1)
  race.change({ members: [1, 2, 3], leaving: [1] })
  expect(race.outcome(unlock)).toBe('unlocked')
  expect(race.read(3, 1, 'PR')).toEqual({ text: 'x', valid: true })
})
test('a value that is spoilt on the way down is not valid at the next master', () => {
  const race = new Race({ nodes: [1, 2], name: nameIndexedBy([[1, 2], 2]) })
  race.hold(2, 1, 'NL')
  race.hold(1, 1, 'PW')
  race.convert(1, 1, 'CR', { noQueue: true, invalidate: true })
  const up = race.convert(1, 1, 'PW', { useValue: true })
  race.unlock(2, 1)
  race.change({ members: [1, 2], moves: [[2, 2]] })
  expect(race.value(up)?.valid).toBe(false)
})
