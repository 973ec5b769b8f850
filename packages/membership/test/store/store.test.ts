import { TIMING_FAST } from '@holdfast/membership'
import { sharedRecordRefusal } from '@holdfast/membership/internal'
import { createRandom } from '@holdfast/primitives'
import { describe, expect, it } from 'vitest'
import { StoreWorld, settled } from '../world/store-world.ts'

const factsOf = ({ outputs }, kind: string) =>
  outputs.flatMap(({ fact }) => (fact?.kind === kind ? [fact] : []))
const endOf = ({ outputs }) =>
  outputs.find(({ kind }) => ['left', 'evicted', 'halted'].includes(kind))

describe('coming and going', () => {
  it('any number may start at once, and a later one is in within half a second', () => {
    const world = new StoreWorld()
    for (const node of 'abcdefgh') world.start(node)
    expect(world.secondsUntil(...'abcdefgh')).toBeCloseTo(4.4, 0)
    world.run(1_000)
    world.start('i')
    expect(world.secondsUntil(...'abcdefghi')).toBeLessThan(0.5)
  })

  it('the cluster writes every 2 s, whatever its size', () => {
    for (const world of [settled('a'), settled('abcde')]) {
      world.writes = 0
      world.run(20_000)
      expect(world.writes).toBe(10)
    }
  })

  it.each([
    ['ab', 'a', 3.1],
    ['abc', 'a', 3.1],
    ['abcde', 'be', 3.1],
    ['abcd', 'ab', 3.1],
    ['abc', 'ab', 13.5],
  ])('of %s, %s die: the others never stop, and take over within %d s', (names, dead, seconds) => {
    const world = settled(names)
    const left = [...names].filter((node) => !dead.includes(node))
    world.crash(...dead)
    expect(world.secondsUntil(...left)).toSatisfy((took) => took < seconds && took > seconds - 1)
    expect(left.filter((node) => world.at(node).hasStopped)).toEqual([])
  })

  it.each([
    [1_000, 0],
    [5_000, 4],
    [undefined, 4],
  ])(
    'all have left in order, %s ms ago by this machine: the next one begins after %d s',
    (ageMs, seconds) => {
      const world = settled('abc')
      const { epoch } = world.record.view
      world.leave(...'abc')
      world.run(500)
      expect([...'abc'].map((node) => endOf(world.at(node))?.kind)).toEqual([
        'left',
        'left',
        'left',
      ])
      world.nearby = { dead: [], era: 0, ageMs }
      world.start('x')
      expect(world.secondsUntil('x')).toBeCloseTo(seconds, 1)
      expect(world.record.view.epoch).toBeGreaterThan(epoch)
    },
  )

  it('a death among orderly stops costs no slow wait', () => {
    const world = settled('abcde')
    world.crash('e')
    world.leave(...'abc')
    expect(world.secondsUntil('d')).toBeLessThan(3.5)
  })

  it('the record forgets departed names', () => {
    const world = settled('a')
    for (const node of 'bcdef') {
      world.start(node)
      world.run(1_000)
      world.leave(node)
    }
    world.run(1_000)
    expect(world.record.view.names.map(({ node }) => node)).toEqual(['a', 'f'])
  })

  it.each(['a', 'c'])('%s hears nobody, or is cut off both ways, and the others stay', (odd) => {
    for (const isCut of [(_, to) => to === odd, (from, to) => to === odd || from === odd]) {
      const world = settled('abc')
      world.isCut = isCut
      expect(world.secondsUntil(...'abc'.replace(odd, ''))).toBeLessThan(6)
    }
  })
})

describe('after a total crash', () => {
  it.each([
    ['abc', 66.5],
    ['a', 11.2],
  ])('of %s, a newcomer says whom it waits for, and takes over after %d s', (names, seconds) => {
    const world = settled(names)
    world.crash(...names)
    const newcomer = world.start('x')
    world.run(2_000)
    const { wait } = newcomer.machine.status(world.now).store
    expect(wait.nodes).toEqual([...names])
    expect(wait.remainingMs / 1_000).toBeCloseTo(seconds - 2, 0)
    expect(2 + world.secondsUntil('x')).toBeCloseTo(seconds, 0)
    expect(factsOf(newcomer, 'awaits')).toHaveLength(Math.round(seconds / 10))
  })

  it('exclusive names are back within two beats', () => {
    const store = { exclusiveName: true }
    const world = settled('abc', { store })
    for (const node of 'abc') world.start(node, { store })
    expect(world.secondsUntil(...'abc')).toBeCloseTo(4.1, 0)
  })

  it('the fence is asked about the members that were replaced', () => {
    const world = settled('a')
    const { incarnation } = world.at('a')
    world.crash('a')
    const { machine, outputs } = world.start('x', { fencing: true })
    world.run(20_000)
    expect(outputs.filter(({ kind }) => kind === 'fence')).toEqual([
      { kind: 'fence', node: 'a', incarnation },
    ])
    expect(machine.mayTakeOver(world.now)).toBe(false)
    machine.handle({ kind: 'fenced', node: 'a', incarnation }, world.now)
    expect(machine.mayTakeOver(world.now)).toBe(true)
  })
})

describe('without the store', () => {
  it.each([
    [55_000, false],
    [61_000, true],
  ])('for %d ms, members stop: %s; they go on in the same view', (ms, stops) => {
    const world = settled('abc')
    const { epoch } = world.record.view
    world.isAway = () => true
    world.run(ms)
    expect(world.at('b').machine.status(world.now).store).toMatchObject({
      failure: 'no answer within 3000 ms',
    })
    world.isAway = () => false
    world.run(10_000)
    expect([...'abc'].map((node) => world.at(node).hasStopped)).toEqual([stops, stops, stops])
    expect([world.secondsUntil(...'abc'), world.record.view.epoch]).toEqual([0, epoch])
  })

  it('a leader hands the lead to a member that has the store', () => {
    const world = settled('abc')
    world.isAway = (node) => node !== 'c' && node !== 'x'
    world.start('x')
    expect(world.secondsUntil(...'abcx')).toBeLessThan(12)
  })
})

describe('on a slow store', { tags: 'slow' }, () => {
  const delays = {
    'each request': (ms) => () => ms,
    'each write':
      (ms) =>
      ({ swap }) =>
        swap ? ms : 0,
    'a request at most':
      (ms, random = createRandom('delays')) =>
      () =>
        random.below(ms),
  }
  describe.each(Object.keys(delays))('where %s takes', (kind) => {
    it.each([
      [3_300, 'a'],
      [3_300, 'abc'],
      [8_000, 'ab'],
      [20_000, 'abc'],
    ])('%d ms, %s keep their leases', (ms, names) => {
      const world = settled(names)
      world.storeDelayMs = delays[kind](ms)
      world.run(150_000)
      expect([...names].filter((node) => world.at(node).hasStopped)).toEqual([])
    })

    it.each([2_500, 4_000, 8_000])('%d ms, a node joins, and the leader is replaced', (ms) => {
      const world = settled('abc')
      world.storeDelayMs = delays[kind](ms)
      world.run(20_000)
      world.start('d')
      expect(world.secondsUntil(...'abcd')).toBeLessThan(90)
      world.crash('a')
      expect(world.secondsUntil(...'bcd')).toBeLessThan(45)
      // The eviction takes a read and a write, which must fit into the short outage time.
      if (ms < 5_000) expect([...'bcd'].filter((node) => world.at(node).hasStopped)).toEqual([])
    })
  })

  it.each([
    ['request', 15_000],
    ['write', 20_000],
  ])('that executes each %s at once and answers after %d ms, all keep their leases', (kind, ms) => {
    const world = settled('abc')
    world.answerDelayMs = ({ swap }) => (swap || kind === 'request' ? ms : 0)
    world.run(200_000)
    expect([...'abc'].filter((node) => world.at(node).hasStopped)).toEqual([])
  })
})

describe('behind an overloaded pooler', { tags: 'slow' }, () => {
  /** Each query waits. A read has two, and a write that fails has three. */
  function overload(world: StoreWorld, waitMs: () => number): void {
    world.storeDelayMs = waitMs
    world.answerDelayMs = ({ swap }) => {
      if (swap === undefined) return waitMs()
      return world.record === swap.next ? 0 : waitMs() + waitMs()
    }
  }
  const stoppedIn = (world: StoreWorld, names: string) =>
    [...names].filter((node) => world.at(node).hasStopped)

  it.each([
    [4_800, 'a', 15_000],
    [3_500, 'abc', 15_000],
    [6_500, 'abc', 15_000],
    [27_000, 'abc', 60_000],
  ])('where each query waits %d ms, %s outlast an outage time of %d ms', (ms, names, outageMs) => {
    const world = settled(names, { store: { outageMs } })
    overload(world, () => ms)
    world.run(4 * outageMs)
    expect(stoppedIn(world, names)).toEqual([])
  })

  it('where a query waits 6 s or not at all, the writer changes, and all keep their leases', () => {
    for (let seed = 0; seed < 30; seed += 1) {
      const [world, random] = [
        settled('abc', { store: { outageMs: 15_000 } }),
        createRandom(`s${seed}`),
      ]
      world.run(10 * random.below(1_000))
      overload(world, () => (random.chance(1, 2) ? 6_000 : 10))
      world.run(90_000)
      expect(stoppedIn(world, 'abc'), `seed ${seed}`).toEqual([])
    }
  })

  it('where each write waits more than half of the outage time, all stop', () => {
    const world = settled('abc', { store: { outageMs: 15_000 } })
    overload(world, () => 7_600)
    world.run(15_100)
    expect(stoppedIn(world, 'abc')).toEqual([...'abc'])
  })

  it('a single node still has time to replace a dead connection', () => {
    const world = settled('a')
    const { writes } = world
    while (world.writes === writes) world.run(10)
    world.isAway = () => true
    world.run(3_000)
    world.isAway = () => false
    overload(world, () => 2_500)
    world.run(20_000)
    expect(stoppedIn(world, 'a')).toEqual([])
  })
})

describe('settings', () => {
  it('a running cluster keeps its outage time when its nodes set none, and the next gets the default', () => {
    const world = settled('a', { store: { outageMs: 15_000 } })
    const outageAfter = (node: string) => {
      world.secondsUntil(node)
      world.run(1_000)
      return world.record.view.store.outageMs
    }
    world.start('b')
    world.secondsUntil('a', 'b')
    world.leave('a')
    expect(outageAfter('b')).toBe(15_000)
    world.crash('b')
    world.start('c')
    expect(outageAfter('c')).toBe(60_000)
  })

  it('the outage time of the oldest member holds', () => {
    const world = settled('a')
    world.start('b', { store: { outageMs: 150_000 } })
    world.secondsUntil('a', 'b')
    expect(world.record.view.store.outageMs).toBe(60_000)
    world.leave('a')
    world.run(1_000)
    expect(world.record.view.store.outageMs).toBe(150_000)
  })

  it('an order changes the timing, and orders about voters get a sentence', () => {
    const world = settled('ab')
    const { machine, outputs } = world.at('b')
    machine.handle({ kind: 'order', number: 1, order: 'remove x' }, world.now)
    machine.handle({ kind: 'order', number: 2, order: 'timing fast' }, world.now)
    world.run(1_000)
    expect(outputs.filter(({ kind }) => kind === 'ordered')).toEqual([
      { kind: 'ordered', number: 1, fault: expect.stringContaining('it has no voters') },
      { kind: 'ordered', number: 2 },
    ])
    expect(world.record.view.timing).toEqual(TIMING_FAST)
  })

  it.each([
    [{ format: 4 }, {}, 'has format 4, and this release reads up to format 3'],
    [{ view: 7 }, {}, 'is damaged'],
    [{}, { timing: TIMING_FAST }, 'its cluster has agreed on default'],
    [{}, { store: { aloneMs: 70_000 } }, 'aloneMs must be'],
  ])(
    'a process that does not fit halts, and writes nothing: %j %j',
    (change, options, sentence) => {
      const world = settled('a')
      world.crash('a')
      const record = { ...world.record, ...change }
      world.record = record
      const process = world.start('x', options)
      world.run(15_000)
      expect(endOf(process)).toEqual({ kind: 'halted', reason: expect.stringContaining(sentence) })
      expect(world.record).toBe(record)
    },
  )

  it('a record survives JSON', () => {
    expect(sharedRecordRefusal(JSON.parse(JSON.stringify(settled('ab').record)))).toBeUndefined()
  })
})

describe('an overloaded member keeps enough of its lease to renew its sessions', () => {
  function expectLease(world: StoreWorld, node: string, forMs: number, leftMs: number): void {
    for (const until = world.now + forMs; world.now < until; world.run(10))
      expect(world.at(node).machine.mayContinue(world.now + leftMs), `at ${world.now}`).toBe(true)
  }

  it.each([300, 1_400])('while it reads late, and a replica joins every %d ms', (everyMs) => {
    const world = settled('abc')
    world.lagMs.set('c', 900)
    world.run(4_000)
    for (const node of 'defghi') {
      world.start(node)
      expectLease(world, 'c', everyMs, 700)
    }
    expectLease(world, 'c', 3_000, 700)
  })

  it.each(['ab', 'ba'])('while its timers are late, and its only peer dies (%s)', ([dead, own]) => {
    for (let phaseMs = 0; phaseMs < 800; phaseMs += 100) {
      const world = settled('ab')
      world.tickMs.set(own, 200)
      world.run(5_000 + phaseMs)
      world.crash(dead)
      expectLease(world, own, 4_000, 400)
    }
  })
})
