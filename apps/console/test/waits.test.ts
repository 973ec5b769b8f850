import { expect, test } from 'vitest'
import { findCircles, findWaits, Surveyor } from '../src/internal.ts'

/** `A holds x PR`, `B wants x EX 0-9 owner`, `A converts x PR>EX`. Calls are queued in their order. */
function locksOf(...lines: readonly string[]) {
  return lines.map((line, at) => {
    const [session, verb, name, modes, bounds, owner] = line.split(' ')
    const [start, end] = bounds?.split('-').map(BigInt) ?? []
    const range = bounds && { start, end }
    const state = {
      holds: { queue: 'granted', granted: modes, range },
      left: { queue: 'granted', granted: modes, orphan: true },
      wants: { queue: 'waiting', wanted: modes, wantedRange: range, position: at },
      converts: { queue: 'converting', granted: 'PR', wanted: 'EX', position: at },
    }[verb]
    const resource = { space: 's', name }
    return { resource, node: 'n1', session, lock: at, forMs: 1e6 - at, owner, ...state }
  })
}

const wordsOf = (circles) =>
  circles.map((circle) => circle.map(({ call, blocker }) => call.session + blocker.session).join())

const crossed = ['A holds x EX', 'B holds y EX', 'A wants y EX', 'B wants x EX']

test.each([
  ['two programs', crossed, ['AB,BA']],
  ['a program that waits for a circle', ['C wants x EX', ...crossed], ['AB,BA']],
  ['two circles', [...crossed, 'C converts z PR>EX', 'D converts z PR>EX'], ['AB,BA', 'CD,DC']],
  ['the order of a queue', ['A holds x PR', 'B wants x EX', 'A wants x PR'], ['BA,AB']],
  ['a chain', crossed.slice(0, 3), []],
  ['tasks of two programs in one queue', ['A holds x EX', 'B wants x EX', 'A wants x EX'], []],
  [
    'modes that agree',
    ['A holds x PR', 'C holds x CR', 'B holds y EX', 'C wants y EX', 'B wants x PW'],
    [],
  ],
  [
    'ranges apart',
    [
      'A holds x EX 0-9',
      'C holds x EX 10-19',
      'B holds y EX',
      'A wants y EX',
      'B wants x EX 10-19',
    ],
    [],
  ],
  [
    'one owner',
    ['A holds x PR 0-9 o', 'C holds x PR', 'B holds y EX', 'A wants y EX', 'B wants x EX 0-9 o'],
    [],
  ],
  ['two tasks of one program', crossed.map((line) => line.replace('B', 'A')), ['AA,AA']],
  [
    'three tasks of one program',
    ['x', 'y', 'z'].flatMap((name) => [`A holds ${name} EX`, `A wants ${name} EX`]),
    ['AA,AA,AA'],
  ],
  ['a nested request', ['A holds x EX', 'A wants x EX', 'B wants x EX'], ['AA']],
  ['two owners in one program', ['A holds x EX 0-9 o', 'A wants x EX 0-9 p'], []],
  [
    'one of a program beside one of two',
    ['C holds z EX', 'C wants z EX', ...crossed],
    ['AB,BA', 'CC'],
  ],
  [
    'one of many readers, while the others wait for a hot lock',
    [
      'H holds hot EX',
      ...Array.from({ length: 20 }, (_, at) => [`R${at} holds x PR`, `R${at} wants hot EX`]).flat(),
      'A holds x PR',
      ...crossed.slice(1),
    ],
    ['AB,BA'],
  ],
  ['an orphan', ['A left x EX', ...crossed.slice(1)], []],
  [
    'one of many readers',
    [
      ...Array.from({ length: 20 }, (_, at) => `R${at} holds x PR`),
      'A holds x PR',
      ...crossed.slice(1),
    ],
    ['AB,BA'],
  ],
])('circles: %s', (_, lines, circles) => {
  expect(wordsOf(findCircles(findWaits(locksOf(...lines)), []))).toEqual(circles)
})

test('a circle goes on through runs inside of runs', () => {
  const waits = findWaits(locksOf('A holds x EX', 'B holds y EX', 'a wants y EX', 'b wants x EX'))
  const names = { A: 'sh', B: 'sh', m: 'sh under run 0', a: 'sh under run 2', b: 'sh under run 1' }
  const sessions = Object.entries(names).map(([session, name], pid) => ({
    node: 'n1',
    session,
    program: { name, pid, host: 'h' },
  }))
  expect(wordsOf(findCircles(waits, sessions))).toEqual(['aB,bA'])
  expect(findCircles(waits, [])).toEqual([])
})

test('a circle of 10,000 programs needs no deep stack', () => {
  const lines = Array.from({ length: 10_000 }, (_, at) => [
    `P${at} holds ${at} EX`,
    `P${at} wants ${(at + 1) % 10_000} EX`,
  ])
  expect(findCircles(findWaits(locksOf(...lines.flat())), [])[0]).toHaveLength(10_000)
})

function surveyOf(locks, most = 100) {
  const surveyor = new Surveyor(most)
  locks.every((lock) => surveyor.add(lock))
  return surveyor.finish([])
}

test.each([
  ['has just changed hands', 200, 1_100],
  ['was got while the others waited already', 3_000, 9_000],
])('the tasks of a program make no circle where each lock %s', (_, heldMs, waitedMs) => {
  const locks = locksOf('A holds x EX', 'A wants x EX', 'A holds y EX', 'A wants y EX')
  const timed = locks.map((lock) => ({ ...lock, forMs: lock.granted ? heldMs : waitedMs }))
  expect(surveyOf(timed).circles).toEqual([])
})

test('a queue that is longer than a list may be hides no circle, and is counted whole', () => {
  const queue = Array.from({ length: 5_000 }, (_, at) => `W${at % 7} wants hot EX`)
  const survey = surveyOf(
    locksOf('H holds hot EX', ...queue, 'B wants hot EX', 'H wants y EX', 'B holds y EX'),
  )
  expect([wordsOf(survey.circles), survey.isCut]).toEqual([['HB,BH'], false])
  expect(survey.contended).toMatchObject([
    { resource: { name: 'y' }, holder: { session: 'B' }, waiting: 1, isInCircle: true },
    { resource: { name: 'hot' }, holder: { session: 'H' }, waiting: 5_001, isInCircle: true },
  ])
  expect(survey.waits.length).toBeLessThan(110)
})
