/** Tokens near the end of a view, and near the end of all time. Only a peer's message brings a counter so far. */
import { describe, expect, test } from 'vitest'
import type { LockMode } from '../src/internal.ts'
import { counterMax, eraMax, erasToWarnOf, usesFrom } from '../src/model/fencing-tokens.ts'
import { keyOf } from '../src/model/resource-key.ts'
import { allBut } from './harness/cluster.ts'
import { moveNote, nameIndexedBy } from './harness/directory-node.ts'
import { entryOf, replace, replay, routed } from './harness/routes.ts'
import { holdersIn, queuesIn } from './harness/tables.ts'
import { type Held, outcomes, type RequestOptions, World } from './harness/world.ts'

const name = nameIndexedBy(1, 3, 1)

/** A world in which the next token has a counter above `counter`. */
function worldAfter(counter: number): World {
  const world = new World({ nodes: 2, checksEachStep: true })
  const message = { kind: 'retire', key: keyOf({ space: 'test', name: 'zz' }), counter }
  world.cluster.give(world.node(1), { kind: 'received', from: 2, epoch: 1, message })
  return world
}

function request(world: World, node: number, mode: LockMode, options?: RequestOptions): Held {
  return world.request(world.session(node), name, mode, options)
}

function tokenOf({ completions }: Held): bigint {
  return completions.findLast(({ outcome }) => outcome === 'granted')?.token ?? 0n
}

test('an adoption for which no token is left is refused, and the orphan stays', () => {
  const world = worldAfter(counterMax - 1)
  world.close(request(world, 1, 'EX', { persistent: true }).session)
  const adopted = world.adopt(world.session(2), name, 'EX')
  world.settle()
  expect(outcomes(adopted)).toEqual(['refused'])
  expect(queuesIn(world.running)).toBe('n1: n1 EX granted')
})

test('a lock that nobody else wants is refused, too, when no token is left', () => {
  const world = worldAfter(counterMax)
  expect(outcomes(request(world, 1, 'EX'))).toEqual(['refused'])
  expect(outcomes(request(world, 1, 'PR'))).toEqual(['granted PR'])
})

test('a waiter for which no token is left is refused when its turn comes, and gone from the tables', () => {
  const world = worldAfter(counterMax - 1)
  const [holder, waiter] = [request(world, 1, 'EX'), request(world, 2, 'EX')]
  world.settle()
  world.unlock(holder)
  world.settle()
  expect([outcomes(holder), outcomes(waiter)]).toEqual([['granted EX', 'unlocked'], ['refused']])
  expect(world.node(1).engine.idle).toBe(true)
})

test('a conversion for which no token is left is refused, and keeps what the lock has', () => {
  const world = worldAfter(counterMax)
  const lock = request(world, 1, 'PR')
  world.convert(lock, 'EX')
  expect(outcomes(lock)).toEqual(['granted PR', 'refused PR'])
})

test.each(['keeps', 'comes to'])('the next epoch has tokens for a node that %s the name', (how) => {
  const world = worldAfter(counterMax)
  if (how === 'keeps') {
    request(world, 1, 'NL')
    expect(outcomes(request(world, 1, 'EX'))).toEqual(['refused'])
  }
  world.changeViewSlowly()
  expect(tokenOf(request(world, 1, 'EX'))).toBe((2n << 28n) + 1n)
})

test('a counter beyond the last one is not taken from a peer', () => {
  expect(outcomes(request(worldAfter(counterMax + 1), 1, 'EX'))).toEqual(['granted EX'])
})

test.each([0, 2 ** 27, counterMax - 2 ** 19, counterMax - 2])(
  'a kept lock has tokens for its uses below the next grant, after counter %d',
  (counter) => {
    const world = worldAfter(counter)
    const kept = request(world, 1, 'EX', { keep: true })
    const uses = usesFrom(tokenOf(kept))
    expect(uses).toBe(Math.max(1, Math.floor((counterMax - counter - 1) / 2 ** 18)))
    world.unlock(kept)
    expect(tokenOf(request(world, 1, 'EX'))).toBe(tokenOf(kept) + BigInt(uses))
  },
)

test('a conversion of a kept lock leaves room again', () => {
  const world = worldAfter(0)
  const kept = request(world, 1, 'EX', { keep: true })
  const first = tokenOf(kept)
  world.convert(kept, 'EX')
  const second = tokenOf(kept)
  expect(second).toBe(first + BigInt(usesFrom(first)))
  const other = request(world, 1, 'EX')
  world.unlock(kept)
  expect(tokenOf(other)).toBe(second + BigInt(usesFrom(second)))
})

test('when many tokens of a view are used up, the engine asks once for a new view', () => {
  const proposed: unknown[] = []
  const onPropose = (_: unknown, notes: unknown): number => proposed.push(notes)
  const world = new World({ nodes: 2, limits: { tokensPerView: 3 }, onPropose })
  const use = (node: number, times: number): void => {
    for (let time = 0; time < times; time += 1) {
      world.unlock(world.hold(world.session(node), name, 'EX'))
      world.settle()
    }
  }
  use(1, 2)
  expect(proposed).toEqual([])
  use(1, 4)
  expect(proposed).toEqual([['new tokens']])
  world.changeViewSlowly()
  use(2, 4)
  expect(proposed).toEqual([['new tokens'], ['new tokens']])
})

test('after a slow recovery the engine rests as long before it asks for new tokens', () => {
  const proposed: unknown[] = []
  const onPropose = (_: unknown, notes: unknown): number => proposed.push(notes)
  const world = new World({ nodes: 2, limits: { tokensPerView: 1 }, onPropose })
  const use = (): void => {
    world.unlock(world.hold(world.session(1), name, 'EX'))
    world.settle()
  }
  const view = world.propose({})
  world.installAll(view)
  world.pass(800)
  world.activateAll(view)
  world.settle()
  world.pass(799)
  use()
  expect(proposed).toEqual([])
  world.pass(1)
  use()
  expect(proposed).toEqual([['new tokens']])
})

/** The tokens of each of these eras need one bit more than those of the era before. */
test.each([2 ** 23, 2 ** 31, 2 ** 32, 2 ** 34, eraMax])(
  'a lock moves to another master in era %d, and keeps its holder and its token',
  (era) => {
    const world = new World({ nodes: 3, founded: era - 2, checksEachStep: true })
    const holder = request(world, 1, 'EX')
    world.changeViewSlowly({ notes: [moveNote(name, 1, 2)] })
    const waiter = request(world, 3, 'EX')
    world.settle()
    expect(queuesIn(world.running)).toBe('n2: n1 EX granted, n3 EX waiting')
    world.unlock(holder)
    world.settle()
    expect(tokenOf(holder)).toBe((BigInt(era - 1) << 28n) + 1n)
    expect(tokenOf(waiter)).toBe((BigInt(era) << 28n) + 1n)
  },
)

test('after the last era nothing that can write is granted; other locks are, and what is held stays', () => {
  const world = new World({ nodes: 2, founded: eraMax - 1, checksEachStep: true })
  const holder = request(world, 1, 'EX')
  world.changeViewSlowly()
  expect(holdersIn(world.running)).toBe('n1 EX')
  world.unlock(holder)
  const locks = [request(world, 1, 'EX'), request(world, 2, 'PW'), request(world, 2, 'PR')]
  world.settle()
  expect(locks.flatMap(outcomes)).toEqual(['refused', 'refused', 'granted PR'])
})

test('every view says how many may follow, from years before the last one', () => {
  const facts: unknown[] = []
  const founded = eraMax - erasToWarnOf - 1
  const world = new World({ founded, onFact: (_, fact) => facts.push(fact) })
  expect(facts).toEqual([])
  world.changeViewSlowly()
  expect(facts).toEqual([{ kind: 'tokens-end', viewsLeft: erasToWarnOf - 1 }])
})

describe('a conversion that fails after its lost grant brings a token above those of the meantime', () => {
  const low = { range: { start: 0n, end: 9n } }
  const high = { range: { start: 10n, end: 19n } }

  /** Node 1 grants the conversion and dies with that answer. Node 3 becomes the master. */
  function loseGrant(noQueue: boolean): { world: World; moving: Held; floor: bigint } {
    const world = new World({ nodes: 4, checksEachStep: true })
    world.hold(world.session(1), name, 'NL')
    const moving = world.hold(routed(world, 2), name, 'EX', low)
    world.convert(moving, 'EX', { ...high, noQueue })
    const meantime = request(world, 3, 'EX', low)
    world.cluster.settle(allBut('1>2'))
    world.unlock(meantime)
    request(world, 4, 'EX', high)
    world.cluster.settle(allBut('1>2'))
    expect(outcomes(meantime)).toEqual(['granted EX', 'unlocked'])
    world.halt(1, { mute: true })
    const view = world.propose({ notes: [moveNote(name, 1, 3)] })
    world.installAll(view)
    world.activateAll(view)
    return { world, moving, floor: tokenOf(meantime) }
  }

  const changes = {
    stays: () => undefined,
    dies: (world: World) => world.halt(3, { mute: true }),
    'hands the tree over': () => ({ notes: [moveNote(name, 3, 4)] }),
  }

  describe.each(Object.entries(changes))('the new master %s', (_, change) => {
    test('before the holder has heard the denial', () => {
      const { world, moving, floor } = loseGrant(true)
      world.cluster.settle(allBut('3>2'))
      while (!world.node(3).open) world.cluster.deliverOne()
      world.changeView(change(world) ?? {})
      expect(moving.completions[1]).toMatchObject({ outcome: 'denied', ...low })
      expect(moving.completions[1]?.token ?? 0n).toBeGreaterThan(floor)
    })

    test('while the conversion is queued', () => {
      const { world, moving, floor } = loseGrant(false)
      world.settle()
      world.changeView(change(world) ?? {})
      world.cancel(moving)
      world.settle()
      expect(moving.completions[1]).toMatchObject({ outcome: 'cancelled', ...low })
      expect(moving.completions[1]?.token ?? 0n).toBeGreaterThan(floor)
    })
  })

  test('also when the next route repeats the conversion', () => {
    const { world, moving, floor } = loseGrant(false)
    world.settle()
    replace(world, moving.session)
    const next = routed(world, 4, 2)
    next.calls = moving.session.calls - 1
    const [lock] = replay(
      world,
      next,
      [entryOf(moving, { resource: { space: 'test', name } })],
      ([own]) => void world.convert(own, 'EX', high),
    )
    world.settle()
    world.cancel(lock)
    world.settle()
    expect(lock.completions[0]).toMatchObject({ outcome: 'cancelled', ...low })
    expect(lock.completions[0]?.token ?? 0n).toBeGreaterThan(floor)
  })
})
