// @module-tag slow
import { expect, onTestFinished, test, vi } from 'vitest'
import { Resource } from '../src/master/resource.ts'
import { MasterTakeover } from '../src/takeover/master-takeover.ts'
import { moveNote, nameIndexedBy } from './harness/directory-node.ts'
import { outcomes, World } from './harness/world.ts'

const crowd = 500

/**
 * Many readers wait for one writer. Returns how many events the engine had for
 * sessions in each turn.
 */
function release(portion: number): readonly number[] {
  let turn = 0
  const events: number[] = []
  const world = new World({
    limits: { portion },
    onEvent: () => {
      events[turn] = (events[turn] ?? 0) + 1
    },
  })
  const writer = world.request(world.session(1), 'r', 'EX')
  const readers = world.session(1)
  for (let count = 0; count < crowd; count += 1) {
    world.request(readers, 'r', 'PR', { notify: true })
  }
  events.length = 0
  world.unlock(writer)
  // Each input is a turn here.
  while (world.node(1).engine.deadline() === world.cluster.now) {
    turn += 1
    world.cluster.goOn(world.node(1))
  }
  expect(readers.completions.size).toBe(crowd)
  return events
}

test('one unlock grants a crowd that waits, a portion in each turn', () => {
  expect(release(1_000)).toEqual([crowd + 1])
  expect(Math.max(...release(10))).toBeLessThanOrEqual(2 * 10 + 1)
})

test('a call that is not to wait finds all those granted who came before it', () => {
  const world = new World({ limits: { portion: 1 } })
  const writer = world.request(world.session(1), 'r', 'EX')
  for (let count = 0; count < 9; count += 1) world.request(world.session(1), 'r', 'PR')
  world.unlock(writer)
  const reader = world.request(world.session(1), 'r', 'PR', { noQueue: true })
  expect(outcomes(reader)).toEqual(['granted PR'])
})

test('a crowd of holders is told of a waiter in portions, each of them once', () => {
  let told = 0
  const world = new World({
    limits: { portion: 10 },
    onEvent: (_process, _session, { kind }) => {
      if (kind === 'blocking') told += 1
    },
  })
  const readers = world.session(1)
  for (let count = 0; count < crowd; count += 1) {
    world.request(readers, 'r', 'PR', { notify: true })
  }
  world.request(world.session(1), 'r', 'EX')
  expect(told).toBeLessThanOrEqual(10)
  world.cluster.pass(1)
  expect(told).toBe(crowd)
})

test('the locks of a session that has ended are freed in portions, and others are served meanwhile', () => {
  const world = new World({ limits: { portion: 10 } })
  const gone = world.session(1)
  for (let count = 0; count < crowd; count += 1) {
    world.request(gone, `r${count}`, 'EX', { useValue: true })
  }
  world.close(gone)
  const { engine } = world.node(1)
  expect(engine.held().filter(({ unlocking }) => !unlocking).length).toBeGreaterThan(crowd / 2)
  const other = world.request(world.session(1), 'other', 'EX')
  expect(outcomes(other)).toEqual(['granted EX'])
  const last = world.request(world.session(1), `r${crowd - 1}`, 'EX')
  expect(outcomes(last)).toEqual([])
  world.cluster.pass(1)
  expect(outcomes(last)).toEqual(['granted EX'])
})

test('a compact lock of an ended session is free before its turn comes, and its next token is higher', () => {
  const world = new World({ limits: { portion: 10 } })
  const [gone, next] = [world.session(1), world.session(1)]
  for (let count = 0; count < crowd; count += 1) world.request(gone, `r${count}`, 'EX')
  const { engine } = world.node(1)
  const before = engine.held().at(-1)?.token ?? 0n
  world.close(gone)
  expect(engine.lockCount).toBeGreaterThan(crowd / 2)
  const last = world.request(next, `r${crowd - 1}`, 'EX', { noQueue: true })
  expect(outcomes(last)).toEqual(['granted EX'])
  world.cluster.pass(1)
  engine.checkInvariants()
  expect(engine.held()).toMatchObject([{ token: before + 1n }])
  expect(engine.lockCount).toBe(1)
})

test.each([
  ['waiters with owners', { owner: 'writer' }],
  ['denied calls', { noQueue: true, tellHolders: true }],
])('a flood of %s notifies each holder of a crowd once, and piles up no work', (_, options) => {
  let told = 0
  const world = new World({
    limits: { portion: 10 },
    onEvent: (_process, _session, { kind }) => {
      if (kind === 'blocking') told += 1
    },
  })
  const [readers, writer] = [world.session(1), world.session(1)]
  for (let count = 0; count < crowd; count += 1) world.request(readers, 'r', 'PR', { notify: true })
  for (let count = 0; count < 100; count += 1) world.request(writer, 'r', 'EX', options)
  expect(told).toBeLessThan(100)
  const turns = finish(world)
  expect(told).toBe(crowd)
  expect(turns).toBeLessThanOrEqual((2 * crowd) / 10)
})

/** Lets the engine finish its long work, and returns how many turns that took. */
function finish(world: World): number {
  let turns = 0
  for (; world.node(1).engine.deadline() === world.cluster.now; turns += 1)
    world.cluster.goOn(world.node(1))
  return turns
}

test('thousands of conversions are granted in several turns, and all before a request', () => {
  const world = new World()
  const writer = world.request(world.session(1), 'r', 'EX')
  const session = world.session(1)
  const locks = Array.from({ length: 5_000 }, () => world.request(session, 'r', 'NL'))
  for (const lock of locks) world.convert(lock, 'PR')
  const last = world.request(world.session(1), 'r', 'PR', { anyOrder: true })
  world.unlock(writer)
  expect(outcomes(last)).toEqual([])
  expect(finish(world)).toBeGreaterThan(1)
  expect([...locks, last].every((lock) => outcomes(lock).at(-1) === 'granted PR')).toBe(true)
})

test('a turn frees fewer locks of an ended session when each unlock looks at a long queue', () => {
  const world = new World()
  const [gone, other] = [world.session(1), world.session(1)]
  for (let count = 0; count < crowd; count += 1) world.request(gone, 'r', 'PR')
  for (let count = 0; count < 1_600; count += 1) world.request(other, 'r', 'EX', { anyOrder: true })
  world.close(gone)
  expect(finish(world)).toBeGreaterThan(40)
})

test('many conversions with `anyOrder` behind a blocked one are granted in several turns', () => {
  const world = new World()
  const writer = world.request(world.session(1), 'r', 'PW')
  world.request(world.session(1), 'r', 'CR')
  const [head, session] = [world.request(world.session(1), 'r', 'NL'), world.session(1)]
  const locks = Array.from({ length: 900 }, () => world.request(session, 'r', 'NL'))
  world.convert(head, 'EX')
  for (const lock of locks) world.convert(lock, 'PR', { anyOrder: true })
  world.unlock(writer)
  expect(finish(world)).toBeGreaterThan(3)
  expect(locks.every((lock) => outcomes(lock).at(-1) === 'granted PR')).toBe(true)
})

test('a call that is not to wait is denied while thousands are still to be granted before it', () => {
  const world = new World()
  const [writer, readers] = [world.request(world.session(1), 'r', 'EX'), world.session(1)]
  const late = world.session(1)
  for (let count = 0; count < 8_000; count += 1) world.request(readers, 'r', 'PR')
  world.unlock(writer)
  expect(outcomes(world.request(late, 'r', 'PR', { noQueue: true }))).toEqual(['denied'])
})

test('a former master does not notify the rest of a crowd', () => {
  const name = nameIndexedBy(1, 3)
  const world = new World({ nodes: 3, limits: { portion: 1 }, checksEachStep: true })
  world.request(world.session(1), name, 'NL')
  const session = world.session(2)
  const ask = () => world.request(session, name, 'PR', { notify: true })
  const readers = Array.from({ length: 70 }, ask)
  world.settle()
  const writer = world.request(world.session(3), name, 'EX')
  world.settle()
  expect(readers.flatMap(({ blocking }) => blocking).length).toBeLessThan(70)
  world.halt(2)
  world.changeViewSlowly({ notes: [moveNote(name, 1, 3)] })
  world.pass(1_000)
  expect(outcomes(writer)).toEqual(['granted EX'])
})

test.for(['install', 'open'])('%s pauses within a name that has a crowd of locks', (step) => {
  const name = nameIndexedBy(1, 3)
  const world = new World({ nodes: 3 })
  const session = world.session(1)
  for (let at = 0n; at < crowd; at += 1n)
    world.request(session, name, 'EX', { range: { start: at, end: at } })
  world.settle()
  const [{ copies }, job] = [Resource.prototype, MasterTakeover.prototype[step]]
  let visits = 0
  const visitsByStep = []
  onTestFinished(() => void vi.restoreAllMocks())
  vi.spyOn(Resource.prototype, 'copies').mockImplementation(function* () {
    for (const copy of copies.call(this)) {
      visits += 1
      yield copy
    }
  })
  vi.spyOn(MasterTakeover.prototype, step).mockImplementation(function* (...args) {
    visits = 0
    for (const _ of job.apply(this, args)) {
      visitsByStep.push(visits)
      yield
      visits = 0
    }
    visitsByStep.push(visits)
  })
  world.changeViewSlowly({ notes: [moveNote(name, 1, 3)] })
  world.pass(1_000)
  expect(visitsByStep.reduce((sum, count) => sum + count)).toBeGreaterThanOrEqual(crowd)
  expect(Math.max(...visitsByStep)).toBeLessThanOrEqual(32)
})
