/** Two things at once: exactly one of the outcomes, whatever arrives first. */
import type { NodeId } from '@holdfast/primitives'
import { expect, test } from 'vitest'
import type { LockMode } from '../src/model/messages.ts'
import { allBut, type Link } from './harness/cluster.ts'
import { type ConvertOptions, type Held, type RequestOptions, World } from './harness/world.ts'
import { inWords, range } from './tables/bench.ts'

const seeds = Array.from({ length: 12 }, (_, index) => index + 1)

/** Node 3 is the master of `r`, by a lock in NL; the messages arrive in the order of that seed. */
function worldOf(seed: number): World {
  const world = new World({ nodes: 3, seed, isRefereed: true })
  request(world, 3, 'NL', {})
  return world
}

function request(world: World, node: NodeId, mode: LockMode, flags: RequestOptions): Held {
  const lock = ask(world, node, mode, flags)
  world.settle()
  return lock
}

function ask(world: World, node: NodeId, mode: LockMode, flags: RequestOptions): Held {
  return world.request(world.session(node), 'r', mode, { alone: false, ...flags })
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
    const adopters = [1, 2].map((node) => world.adopt(world.session(node), 'r', 'EX'))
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
  world.call(world.session(1), { kind: 'purge' })
  const lock = world.adopt(world.session(2), 'r', 'EX')
  world.settle()
  // The count may include an orphan that another session has adopted meanwhile.
  const [count = -1, ...others] = countsOf(world)
  expect([[0, 1].includes(count), others]).toEqual([true, []])
  world.convert(reader, 'NL', { useValue: true })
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
  const lock = world.adopt(world.session(2), 'r', 'EX')
  world.cluster.settle(allBut(...deaf.map((node): Link => `3>${node}`)))
  world.kill(3)
  expect(inWords(lock.completions[0])).toBe('granted EX')
  const third = request(world, 1, 'CR', { noQueue: true })
  expect(inWords(third.completions[0])).toBe('denied')
  world.unlock(lock)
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
    world.unlock(holder)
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
    world.convert(lock, 'EX')
    world.settle()
    world.unlock(beside)
    world.cancel(lock)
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
    const child = { parent, alone: false }
    const first = world.request(session, 'r', 'PR', child)
    if (seed % 3 !== 0) world.settle()
    world.unlock(first)
    const second = world.request(session, 'r', 'PR', child)
    if (seed % 3 === 1) world.settle()
    world.call(session, { kind: 'unlock', lock: parent.number, subtree: 'with' })
    world.settle()
    const { outcome, also = [] } = parent.completions.at(-1) ?? {}
    expect([outcome, also.includes(second.number)]).toEqual(['unlocked', true])
    expect(session.completions.size).toBe(session.calls)

    const top = request(world, 1, 'EX', {})
    const low = world.request(top.session, 'r', 'EX', { parent: top, alone: false })
    world.settle()
    return [top, low].map((lock) => inWords(lock.completions[0])).join(', ')
  })
  expect(different(ends)).toEqual(['granted EX, granted EX'])
})

interface Unheard {
  readonly what: string
  readonly first: readonly [LockMode, RequestOptions]
  readonly way: readonly [LockMode, ConvertOptions]
  /** Another lock is granted meanwhile: a new one, or a converting one. */
  readonly third?: readonly [LockMode, RequestOptions]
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
  if (beside && converting) world.convert(beside, converting[1])
  world.settle()

  const isHeard = allBut('3>2')
  world.convert(lock, ...way)
  const call = lock.session.calls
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
  if (other) world.unlock(other)
  world.settle()
  expect(inWords(lock.completions.at(-1))).toBe(`granted ${way[0]}`)
  expect(lock.completions.at(-1)?.demoted ?? false).toBe(converting !== undefined)
}
