// @module-tag slow
import { describe, expect, it } from 'vitest'
import { settled } from '../world/store-world.ts'

const factsOf = ({ outputs }, kind: string) =>
  outputs.flatMap(({ fact }) => (fact?.kind === kind ? [fact] : []))
const sentBy = (world, node: string) =>
  [...world.sent].filter((one) => one.startsWith(`${node} `) && !one.startsWith(`${node} ${node}`))
const stopped = (world, names: string) => [...names].filter((node) => world.at(node).hasStopped)

describe('a node on a copy', () => {
  it.each([0, 20_000])('of %d ms ago only knocks, says so, and founds its own cluster', (ageMs) => {
    const world = settled('abc')
    const { record } = world
    world.run(ageMs)
    world.elsewhere.set('x', { record })
    const x = world.start('x')
    world.run(5_000)
    expect(x.machine.status(world.now).store.wait).toMatchObject({
      nodes: [...'abc'],
      isCopy: true,
    })
    expect(5 + world.secondsUntil('x')).toBeCloseTo(66.5, 0)
    expect(factsOf(x, 'founded-over')).toMatchObject([{ nodes: [...'abc'], isCopy: true }])
    expect(x.machine.view.clusterId).not.toBe(record.view.clusterId)
    expect(sentBy(world, 'x')).toEqual(['x a knock', 'x b knock', 'x c knock'])
    expect([world.record.view, stopped(world, 'abc')]).toEqual([record.view, []])
  })

  it.each(['x', 'c'])('at a new address sends nothing, under the exclusive name %s', (name) => {
    const store = { exclusiveName: true }
    const world = settled('abc', { store })
    world.elsewhere.set(name, { record: world.record })
    world.foreign.add(name)
    world.sent.clear()
    const copy = world.start(name, { store })
    expect(world.secondsUntil(name)).toBeCloseTo(66.5, 0)
    expect(factsOf(copy, 'founded-over')).toMatchObject([{ isCopy: true }])
    expect([sentBy(world, name), stopped(world, 'ab')]).toEqual([[], []])
  })

  it('is none when the same store has two addresses: the node joins after a beat', () => {
    const world = settled('abc')
    world.foreign.add('x')
    world.start('x')
    expect(world.secondsUntil(...'abcx')).toBeLessThan(3)
  })

  it('with the name of a member at another address sends nothing', () => {
    const world = settled('abc')
    world.crash('c')
    world.elsewhere.set('c', { record: world.record })
    world.sent.clear()
    world.start('c', { self: { node: 'c', incarnation: 'ab'.repeat(8), address: 'far', votes: 0 } })
    expect(world.secondsUntil('c')).toBeCloseTo(66.5, 0)
    expect(sentBy(world, 'c')).toEqual([])
  })

  it('with an exclusive name takes no seat among the members of the original', () => {
    const store = { exclusiveName: true }
    const world = settled('abc', { store })
    const { clusterId } = world.record.view
    world.elsewhere.set('c', { record: world.record })
    const c = world.start('c', { store })
    expect(world.secondsUntil('a', 'b')).toBeLessThan(3.5)
    expect(world.secondsUntil('c')).toBeLessThan(65)
    expect(c.machine.view.clusterId).not.toBe(clusterId)
    expect(stopped(world, 'ab')).toEqual([])
  })

  it('a member that was listed without its address gets that back', () => {
    const world = settled('a')
    world.start('b', { self: { node: 'b', incarnation: 'ab'.repeat(8), address: 'far', votes: 0 } })
    world.run(2_000)
    const { view } = world.at('a').machine
    for (const one of [view, world.record.view])
      one.members.find(({ node }) => node === 'b').address = 'b'
    world.run(5_000)
    expect(world.record.view.members.map(({ address }) => address)).toEqual(['a', 'far'])
  })

  it('of a cluster that had stopped in order has an id of its own', () => {
    const world = settled('a')
    world.leave('a')
    world.run(500)
    const { clusterId } = world.record.view
    const { machine } = world.start('x')
    world.secondsUntil('x')
    expect(machine.view.clusterId).not.toBe(clusterId)
  })
})

describe('members whose store changes', () => {
  it.each(['a', 'c'])('%s gets a copy: it writes nothing there, and ends', (odd) => {
    const world = settled('abc')
    const copy = { record: world.record }
    const { record } = copy
    world.run(4_000)
    world.elsewhere.set(odd, copy)
    world.run(45_000)
    expect(world.at(odd).outputs).toContainEqual({
      kind: 'evicted',
      reason: expect.stringContaining("lacks the members' newest write"),
    })
    const others = 'abc'.replace(odd, '')
    expect(world.secondsUntil(...others)).toBeLessThan(4)
    expect([copy.record, stopped(world, others)]).toEqual([record, []])
  })

  it.each([
    ['a', 'in the same view'],
    ['ab', 'in the same view'],
    ['abcde', 'in the same view'],
    ['abcde', 'in an earlier view'],
  ])('%s get a backup made %s: they put the record back within a beat', (names, when) => {
    const world = settled(names)
    const backup = world.record
    if (when === 'in an earlier view') world.start('x')
    world.run(6_000)
    world.record = backup
    world.run(2_200)
    expect([...names].flatMap((node) => factsOf(world.at(node), 'record-put-back'))).not.toEqual([])
    world.run(70_000)
    expect(stopped(world, names)).toEqual([])
  })

  it('the leader gets a copy with its newest write: the store of the other two counts', () => {
    const world = settled('abc')
    world.elsewhere.set('a', { record: world.record })
    world.run(50_000)
    expect(world.at('a').outputs).toContainEqual(expect.objectContaining({ kind: 'evicted' }))
    expect([world.secondsUntil('b', 'c'), stopped(world, 'bc')]).toEqual([0, []])
  })

  it.each([0, 10, 20, 30])(
    'the store goes away for 35 s, %d ms after the loss of the record',
    (ms) => {
      const world = settled('abc')
      const backup = world.record
      world.run(6_000)
      world.record = undefined
      while (![...'abc'].some((node) => factsOf(world.at(node), 'store-away').length > 0))
        world.run(10)
      world.run(ms)
      world.isAway = () => true
      world.run(35_000)
      world.record = backup
      world.isAway = () => false
      world.run(20_000)
      expect(stopped(world, 'abc')).toEqual([])
    },
  )

  it('members whose reads are always 3 s old stay', () => {
    const world = settled('abc')
    const records = [world.record]
    for (let step = 0; step < 1_200; step += 1) {
      for (const node of 'bc') world.elsewhere.set(node, { record: records.at(-30) ?? records[0] })
      world.run(100)
      records.push(world.record)
    }
    expect(stopped(world, 'abc')).toEqual([])
  })

  it('an exclusive name comes back at a new address while the others lack the store', () => {
    const store = { exclusiveName: true }
    const world = settled('abc', { store })
    world.isAway = (node) => node !== 'c'
    world.sent.clear()
    world.isCut = (from, to) => to === 'c' && !world.sent.has(`c ${from} knock`)
    const self = { node: 'c', incarnation: 'ab'.repeat(8), address: 'new', votes: 0 }
    world.start('c', { store, self })
    world.run(5_000)
    world.isAway = () => false
    expect(world.secondsUntil(...'abc')).toBeLessThan(10)
    expect(stopped(world, 'ab')).toEqual([])
  })

  it('a backup of the present view ends an outage of any length', () => {
    const world = settled('abc')
    const backup = world.record
    world.run(6_000)
    world.isAway = () => true
    world.run(100_000)
    world.record = backup
    world.isAway = () => false
    expect(world.secondsUntil(...'abc')).toBeLessThan(6)
  })
})

describe('deaths that the machine proves', () => {
  function kill(world, names: string, hadClients: boolean, era = 0) {
    const dead = [...names].map((node) => ({
      node,
      incarnation: world.at(node).incarnation,
      hadClients,
    }))
    world.crash(...names)
    world.nearby = { dead, era, ageMs: 0 }
  }

  it.each([
    ['a', false, 0.1],
    ['a', true, 3.2],
    ['abc', false, 0.1],
    ['abc', true, 3.2],
  ])(
    '%s died, with clients: %s; a newcomer takes over after %d s',
    (names, hadClients, seconds) => {
      const world = settled(names)
      kill(world, names, hadClients)
      world.start('x')
      expect(world.secondsUntil('x')).toBeCloseTo(seconds, 0)
    },
  )

  it.each([
    [false, 1.7],
    [true, 4.4],
  ])(
    'two of three died, with clients: %s; the third takes over after %d s',
    (hadClients, seconds) => {
      const world = settled('abc')
      kill(world, 'ab', hadClients)
      expect(world.secondsUntil('c')).toBeCloseTo(seconds, 0)
    },
  )

  it.each(['died', 'left'])(
    'a backup whose only member %s long ago comes back: a newcomer joins the present members',
    (how) => {
      const world = settled('a')
      if (how === 'left') world.leave('a')
      world.run(500)
      kill(world, 'a', false)
      const { record: backup, nearby } = world
      world.nearby = undefined
      world.start('b')
      world.secondsUntil('b')
      world.run(6_100)
      world.record = backup
      world.nearby = { ...nearby, ageMs: 10_000 }
      world.start('x')
      expect(world.secondsUntil('b', 'x')).toBeLessThan(3)
      expect(stopped(world, 'b')).toEqual([])
    },
  )

  it('one member without a proof costs the whole wait', () => {
    const world = settled('ab')
    kill(world, 'a', false)
    world.crash('b')
    world.start('x')
    expect(world.secondsUntil('x')).toBeCloseTo(66.5, 0)
  })

  it('the dead members of a record that the machine knows to be old count for nothing', () => {
    const world = settled('a')
    const { founded, epoch } = world.record.view
    kill(world, 'a', false, founded + epoch + 1)
    world.start('x')
    expect(world.secondsUntil('x')).toBeCloseTo(11.2, 0)
  })

  it('two of three start again under exclusive names, and are back within two promises', () => {
    const store = { exclusiveName: true }
    const world = settled('abc', { store })
    for (const node of 'ab') world.start(node, { store })
    expect(world.secondsUntil(...'abc')).toBeLessThan(6)
    expect(stopped(world, 'c')).toEqual([])
  })
})

it.each([7_000, 90_000])(
  'an evicted majority finds the record deleted, while the minority lacks the store for %d ms',
  (ms) => {
    const world = settled('abc', { store: { aloneMs: 60_000 } })
    world.isCut = (from, to) => (from === 'a') !== (to === 'a')
    world.isAway = (node) => node !== 'a'
    world.run(30_000)
    const backAt = world.now + ms
    Object.assign(world, {
      record: undefined,
      isAway: (node) => node === 'a' && world.now < backAt,
    })
    const [a, b] = [world.at('a').machine, world.at('b').machine]
    const displaces = (one, other) =>
      one.mayTakeOver(world.now) &&
      one.view.members.length < 3 &&
      other.leaseRemaining(world.now) > 0
    for (let step = 0; step < 900; step += 1) {
      world.run(100)
      expect([displaces(a, b), displaces(b, a)]).toEqual([false, false])
    }
    expect([world.secondsUntil('b', 'c'), world.at('b').hasStopped]).toEqual([0, false])
  },
)
