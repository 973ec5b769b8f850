/** Two things at once: exactly one of the outcomes, whatever arrives first. */
import type { NodeId } from '@holdfast/primitives'
import { expect, test } from 'vitest'
import type { LockMode } from '../src/messages.ts'
import type { Process } from './harness/cluster.ts'
import { type Held, World } from './harness/world.ts'
import {
  type ConvertFlags,
  convertWords,
  inWords,
  type RequestFlags,
  range,
  requestWords,
  resource,
} from './tables/bench.ts'

const seeds = Array.from({ length: 12 }, (_, index) => index + 1)

/** Node 3 is the master of `r`, by a lock in NL; the messages arrive in the order of that seed. */
function worldOf(seed: number): World {
  const world = new World({ nodes: 3, seed, isRefereed: true })
  request(world, 3, 'NL', {})
  return world
}

function request(world: World, node: NodeId, mode: LockMode, flags: RequestFlags): Held {
  const lock = ask(world, node, mode, flags)
  world.settle()
  return lock
}

function ask(world: World, node: NodeId, mode: LockMode, flags: RequestFlags): Held {
  const session = world.session(node)
  const lock = world.newLock(session)
  world.call(session, requestWords(lock, mode, flags))
  return lock
}

function different(outcomes: readonly string[]): readonly string[] {
  return [...new Set(outcomes)].sort()
}

test('of two that adopt the same orphan, one has it', () => {
  const ends = seeds.map((seed) => {
    const world = worldOf(seed)
    const orphan = request(world, 1, 'EX', { persistent: true })
    world.close(orphan.session)
    world.settle()
    const adopters = [1, 2].map((node) => {
      const session = world.session(node)
      const lock = world.newLock(session)
      const asked = { resource, mode: 'EX', useValue: false, notify: false } as const
      world.call(session, { kind: 'adopt', lock: lock.number, ...asked })
      return lock
    })
    world.settle()
    return adopters.map((lock) => inWords(lock.completions[0])).join(', ')
  })
  const wins = ['granted EX, not-found', 'not-found, granted EX']
  expect(different(ends)).toEqual(wins)
})

test('an orphan is purged or adopted, and not both', () => {
  const ends = seeds.map((seed) => playPurge(seed))
  expect(different(ends)).toEqual(['granted EX, valid', 'not-found, not valid'])
})

function playPurge(seed: number): string {
  const world = worldOf(seed)
  const reader = request(world, 3, 'NL', {})
  const orphan = request(world, 1, 'EX', { persistent: true })
  world.close(orphan.session)
  world.settle()
  const purger = world.session(1)
  const adopter = world.session(2)
  const lock = world.newLock(adopter)
  const asked = { resource, mode: 'EX', useValue: false, notify: false } as const
  world.call(purger, { kind: 'purge' })
  world.call(adopter, { kind: 'adopt', lock: lock.number, ...asked })
  world.settle()
  // The count may include an orphan that another session has adopted meanwhile.
  const [count = -1, ...others] = countsOf(world)
  expect([[0, 1].includes(count), others]).toEqual([true, []])
  world.call(reader.session, convertWords(reader, 'NL', { useValue: true }))
  world.settle()
  const isValid = reader.completions.at(-1)?.value?.valid
  return `${inWords(lock.completions[0])}, ${isValid === true ? 'valid' : 'not valid'}`
}

test('two purges count each orphan once', () => {
  const sums = seeds.map((seed) => {
    const world = worldOf(seed)
    for (const node of [1, 2, 2]) {
      const orphan = request(world, node, 'CR', { persistent: true })
      world.close(orphan.session)
    }
    world.settle()
    for (const node of [1, 2]) world.call(world.session(node), { kind: 'purge' })
    world.settle()
    const [first = 0, second = 0] = countsOf(world)
    return first + second
  })
  expect(sums).toEqual(seeds.map(() => 3))
})

/** How many orphans each purge has counted. */
function countsOf(world: World): readonly number[] {
  return world.sessions
    .flatMap(({ answers }) => [...answers.values()])
    .flatMap((event) => (event.kind === 'purged' ? [event.count] : []))
}

/** These nodes miss the answers of the master before it dies: the adopter's, the old holder's, or both. */
test.each([
  ['an adoption unheard', [2]],
  ['an adoption unheard by the old holder', [1]],
  ['an adoption unheard by both', [1, 2]],
  ['an adoption that both have heard of', []],
])('%s, and a master that dies', (_what, deaf) => {
  for (const seed of seeds) playAdoption(deaf, seed)
})

function playAdoption(deaf: readonly NodeId[], seed: number): void {
  const world = worldOf(seed)
  const orphan = request(world, 1, 'EX', { persistent: true })
  world.close(orphan.session)
  world.settle()
  const adopter = world.session(2)
  const lock = world.newLock(adopter)
  const asked = { resource, mode: 'EX', useValue: false, notify: false } as const
  world.call(adopter, { kind: 'adopt', lock: lock.number, ...asked })
  world.cluster.settle((from, to) => from.id !== 3 || !deaf.includes(to.id))
  world.kill(3)
  expect(inWords(lock.completions[0])).toBe('granted EX')
  const third = request(world, 1, 'CR', { noQueue: true })
  expect(inWords(third.completions[0])).toBe('denied')
  world.call(adopter, { kind: 'unlock', lock: lock.number })
  world.settle()
  const fourth = request(world, 1, 'EX', { noQueue: true })
  expect(inWords(fourth.completions[0])).toBe('granted EX')
}

test('a wait that ends in time or not has one end', () => {
  const ends = seeds.map((seed) => {
    const world = worldOf(seed)
    const holder = request(world, 1, 'EX', {})
    const waiter = request(world, 2, 'EX', { timeoutMs: 100 })
    // The holder gives way in the last moment; its word and the tick may come in either order.
    world.call(holder.session, { kind: 'unlock', lock: holder.number })
    if (seed % 2 === 0) world.settle()
    world.cluster.now += 100
    for (const process of world.cluster.processes) world.cluster.give(process, { kind: 'tick' })
    world.settle()
    world.pass(1_000)
    const third = request(world, 1, 'EX', {})
    const isFree = inWords(third.completions[0]) === 'granted EX'
    return `${waiter.completions.map(inWords).join()}, ${isFree ? 'free' : 'taken'}`
  })
  expect(different(ends)).toEqual(['granted EX, taken', 'timed-out, free'])
})

test('a conversion and its cancel have one end between them', () => {
  const ends = seeds.map((seed) => {
    const world = worldOf(seed)
    const beside = request(world, 1, 'PR', {})
    const lock = request(world, 2, 'PR', {})
    world.call(lock.session, convertWords(lock, 'EX', {}))
    world.settle()
    world.call(beside.session, { kind: 'unlock', lock: beside.number })
    world.call(lock.session, { kind: 'cancel', lock: lock.number })
    world.settle()
    return lock.completions.slice(1).map(inWords).join(', ')
  })
  const wins = ['cancelled PR, cancelled PR', 'granted EX, nothing-to-cancel EX']
  expect(different(ends)).toEqual(wins)
})

test('a subtree goes as a whole, whatever is under way in it', () => {
  const ends = seeds.map((seed) => {
    const world = worldOf(seed)
    const parent = request(world, 2, 'PR', {})
    const { session } = parent
    const [first, second] = [world.newLock(session), world.newLock(session)]
    const child = { parent: parent.number }
    world.call(session, requestWords(first, 'PR', child))
    if (seed % 3 !== 0) world.settle()
    world.call(session, { kind: 'unlock', lock: first.number })
    world.call(session, requestWords(second, 'PR', child))
    if (seed % 3 === 1) world.settle()
    world.call(session, { kind: 'unlock', lock: parent.number, subtree: 'with' })
    world.settle()
    const { outcome, also = [] } = parent.completions.at(-1) ?? {}
    expect([outcome, also.includes(second.number)]).toEqual(['unlocked', true])
    expect(session.completions.size).toBe(session.calls)

    const other = world.session(1)
    const top = world.newLock(other)
    const low = world.newLock(other)
    world.call(other, requestWords(top, 'EX', {}))
    world.settle()
    world.call(other, requestWords(low, 'EX', { parent: top.number }))
    world.settle()
    return [top, low].map((lock) => inWords(lock.completions[0])).join(', ')
  })
  expect(different(ends)).toEqual(['granted EX, granted EX'])
})

interface Unheard {
  readonly what: string
  readonly first: readonly [LockMode, RequestFlags]
  readonly way: readonly [LockMode, ConvertFlags]
  /** Another lock is granted meanwhile: a new one, or a converting one. */
  readonly third?: readonly [LockMode, RequestFlags]
  readonly converting?: readonly [LockMode, LockMode]
}

const unheard: readonly Unheard[] = [
  { what: 'PR to CW', first: ['PR', {}], way: ['CW', {}], third: ['CW', {}] },
  {
    what: 'a range that moves',
    first: ['EX', range(0, 9)],
    way: ['EX', range(5, 14)],
    third: ['EX', range(0, 4)],
  },
  {
    what: 'a demotion',
    first: ['PR', {}],
    way: ['EX', { demote: true }],
    converting: ['PR', 'EX'],
  },
]

/** The old master decided, granted another lock after that, and its answer was lost. */
test.each(unheard)('$what, decided by a master that dies with its answer', (row) => {
  for (const seed of seeds) playUnheard(row, seed)
})

function playUnheard({ first, way, third, converting }: Unheard, seed: number): void {
  const world = worldOf(seed)
  const lock = request(world, 2, ...first)
  const beside = converting && request(world, 1, converting[0], {})
  if (beside && converting) world.call(beside.session, convertWords(beside, converting[1], {}))
  world.settle()

  const isHeard = (from: Process, to: Process): boolean => from.id !== 3 || to.id !== 2
  const call = world.call(lock.session, convertWords(lock, ...way))
  world.cluster.settle(isHeard)
  const other = beside ?? (third && ask(world, 1, ...third))
  world.cluster.settle(isHeard)
  const granted = `granted ${third?.[0] ?? converting?.[1]}`
  expect(inWords(other?.completions.at(-1))).toBe(granted)
  expect(lock.session.completions.get(call)).toBeUndefined()

  // The takeover checks that what both hold may be held at once.
  world.kill(3)
  expect(inWords(other?.completions.at(-1))).toBe(granted)
  expect(inWords(lock.session.completions.get(call))).toBe(third ? `granted ${way[0]}` : 'pending')
  if (other) world.call(other.session, { kind: 'unlock', lock: other.number })
  world.settle()
  expect(inWords(lock.completions.at(-1))).toBe(`granted ${way[0]}`)
  expect(lock.completions.at(-1)?.demoted ?? false).toBe(converting !== undefined)
}
