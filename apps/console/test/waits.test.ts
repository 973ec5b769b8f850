import { reservedSession } from '@holdfast/lock-engine/internal'
import { expect, test } from 'vitest'
import { findWaits, isSlow, Surveyor, WaitGraph } from '../src/internal.ts'
import { chainOf } from '../src/queries/chain.ts'
import { rowKeyOf } from '../src/waits/semaphores.ts'

const findCircles = (waits, sessions) => new WaitGraph(waits, sessions).circles()

/** `A holds x PR`, `B wants x EX 0-9 owner`, `A converts x PR>EX`. Calls are queued in their order. Each session is one party. */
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
    return {
      resource,
      node: 'n1',
      session,
      lock: at,
      forMs: 1e6 - at,
      owner,
      ofSession: !owner,
      ...state,
    }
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
  ['a wait for itself behind another', ['A holds x EX', 'B wants x EX', 'A wants x EX'], ['AA']],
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
  [
    'an owner in two programs',
    ['A holds x EX 0-9 o', 'B holds y EX', 'C wants y EX 0-9 o', 'B wants x EX'],
    ['CB,BA'],
  ],
  ['a nested request', ['A holds x EX', 'A wants x EX', 'B wants x EX'], ['AA']],
  ['two owners in one program', ['A holds x EX 0-9 o', 'A wants x EX 0-9 p'], []],
  [
    'one of a program beside one of two',
    ['C holds z EX', 'C wants z EX', ...crossed],
    ['CC', 'AB,BA'],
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

/** As `locksOf`, with no session as a party. `A wants y EX in 0` is a call of the task that holds the lock of line 0. */
function tasksOf(...lines: readonly string[]) {
  const parts = lines.map((line) => line.split(' in '))
  return locksOf(...parts.map(([line]) => line)).map((lock, at) => ({
    ...lock,
    ofSession: undefined,
    taskHolds: parts[at].slice(1).map(Number),
    label: lock.resource.name.startsWith('pool/') ? 'semaphore of 2' : undefined,
  }))
}

const nested = ['A holds x EX', 'B holds y EX', 'A wants y EX in 0', 'B wants x EX in 1']
const inOne = (lines) => lines.map((line) => line.replace('B', 'A'))
const pool = [
  'A holds pool/1 EX',
  'B holds pool/2 EX',
  'C holds x EX',
  'C holds pool/queue-of-2 EX',
  'C wants pool/1 EX in 2',
  'C wants pool/2 EX in 2',
  'A wants x EX in 0',
]

test.each([
  ['independent requests of two replicas', crossed, []],
  ['independent requests of one', inOne(crossed), []],
  ['nested requests', nested, ['AB,BA']],
  ['nested requests in one program', inOne(nested), ['AA,AA']],
  ['only one is nested', nested.with(3, 'B wants x EX'), []],
  ["the number of another program's lock", nested.with(3, 'B wants x EX in 0'), []],
  ['two conversions', ['C converts z PR>EX', 'D converts z PR>EX'], ['CD,DC']],
  [
    'the last of many readers of one program',
    [...Array(20).fill('A holds x PR'), 'B holds y EX', 'A wants y EX in 19', 'B wants x EX in 20'],
    ['AB,BA'],
  ],
  ['a semaphore in which one holder works', pool, []],
  ['a semaphore in which all wait', [...pool, 'B wants x EX in 1'], ['CA,AC']],
])('tasks: %s', (_, lines, circles) => {
  expect(wordsOf(surveyOf(tasksOf(...lines)).circles)).toEqual(circles)
})

test('a cycle counts only when it has lasted', () => {
  const young = tasksOf(...nested).map((lock) => ({ ...lock, forMs: 200 }))
  expect(surveyOf(young)).toMatchObject({ circles: [], hasYoungCircle: true })
})

test.each([
  ['stands still', 'x', {}, true],
  ['moves', 'x', { forMs: 20 }, false],
  ['is of standbys', 'x', { label: 'leader election' }, false],
  ['is behind a ticket', 'x', { orphan: true, session: String(reservedSession) }, false],
  ['is for a slot', 'pool/1', {}, false],
])('a long queue that %s', (_, name, facts, isWorthALook) => {
  const [holder, call] = tasksOf(`A holds ${name} EX`, `B wants ${name} EX`)
  expect(surveyOf([{ ...holder, ...facts }, call]).contended.map(isSlow)).toEqual([isWorthALook])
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

test.each([
  ['a deadlock', crossed, true],
  ['independent tasks of two programs', crossed, false],
  ['independent tasks of one program', ['A holds x EX', 'A wants x EX'], false],
])('the drawing is a closed loop only for a wait cycle: %s', (_, lines, ofSession) => {
  const locks = locksOf(...lines).map((lock) => ({ ...lock, ofSession }))
  const waits = findWaits(locks)
  const snapshot = { waits, sessions: [], circles: findCircles(waits, []), contended: [] }
  const { boxes, arrows } = chainOf({ key: rowKeyOf(locks[0]), ...locks[0] }, locks, snapshot)
  const ends = boxes.filter(({ id }) => arrows.every(({ from }) => from !== id))
  expect([arrows.length, ends.length]).toEqual([lines.length, ofSession ? 0 : 1])
})
