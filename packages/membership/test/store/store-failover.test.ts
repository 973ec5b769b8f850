// @module-tag slow
import { describe, expect, it } from 'vitest'
import { StoreWorld } from '../world/store-world.ts'

const eraOf = ({ machine: { view } }) => view.founded + view.epoch
const stopped = (world, names: string) => [...names].filter((node) => world.at(node).hasStopped)
const factsOf = ({ outputs }, kind: string) =>
  outputs.flatMap(({ fact }) => (fact?.kind === kind ? [fact] : []))
const start = (world, node: string) => world.start(node, { founded: Math.floor(world.now / 125) })

function cluster(names: string, timeline: string | null = 'primary', blind = '') {
  const world = new StoreWorld()
  world.timeline = timeline ?? undefined
  for (const node of blind) world.blind.add(node)
  for (const node of names) start(world, node)
  world.secondsUntil(...names)
  world.run(6_000)
  return world
}

/** Partitions the primary's zone from the rest, and later promotes the standby among the rest. */
function failOver(world, zone: string, afterMs: number) {
  const { record } = world
  world.isCut = (from, to) => zone.includes(from) !== zone.includes(to)
  world.isAway = (node) => !zone.includes(node)
  world.run(afterMs)
  Object.assign(world, { record, timeline: 'standby', isAway: (node) => zone.includes(node) })
}

describe('a failover to a standby that lags', () => {
  it.each(['a', 'ab', 'abcde'])('stops none of %s, who all witness it', (names) => {
    const world = cluster(names)
    const { record } = world
    start(world, 'x')
    world.run(5_000)
    world.isAway = () => true
    world.run(30_000)
    Object.assign(world, { record, timeline: 'standby', isAway: () => false })
    // A write that the old primary has swallowed must time out first.
    world.run(22_000)
    expect(world.record.view.store.timeline).toBe('standby')
    expect(world.secondsUntil(...names, 'x')).toBe(0)
    world.run(70_000)
    expect(stopped(world, `${names}x`)).toEqual([])
    expect([...names].flatMap((node) => factsOf(world.at(node), 'store-unsafe'))).toEqual([])
  })

  it('needs no way from a minority to the new primary', () => {
    const world = cluster('abc')
    Object.assign(world, { timeline: 'standby', isAway: (node) => node === 'a' })
    world.run(80_000)
    expect([world.secondsUntil(...'abc'), stopped(world, 'abc')]).toEqual([0, []])
  })

  it('ends one of two members, whose eviction it has lost; the next start waits, and has a higher era', () => {
    const world = cluster('ab')
    failOver(world, 'a', 10_000)
    world.run(8_000)
    expect(world.at('b').outputs.at(-1)).toMatchObject({ kind: 'evicted' })
    const b = start(world, 'b')
    expect(world.secondsUntil('b')).toBeGreaterThan(60)
    expect(factsOf(b, 'awaits')[0]).toMatchObject({ mayLackWrites: true })
    expect(eraOf(b)).toBeGreaterThan(eraOf(world.at('a')))
  })

  it('ends a majority that has missed both a member and the store for the short outage time', () => {
    const world = cluster('abc')
    failOver(world, 'a', 10_000)
    world.run(15_000)
    for (const node of 'bc')
      expect(world.at(node).outputs.at(-1)).toMatchObject({ kind: 'evicted' })
  })

  it('lets a majority keep its leases before that, and take over after the outage time', () => {
    const world = cluster('abc')
    failOver(world, 'a', 4_000)
    expect(world.secondsUntil('b', 'c')).toSatisfy((seconds) => seconds > 60 && seconds < 75)
    expect(stopped(world, 'abc')).toEqual(['a'])
    expect(eraOf(world.at('b'))).toBeGreaterThan(eraOf(world.at('a')))
  })

  it('lets no member that has confirmed install a lost view', () => {
    const world = cluster('abc')
    const { view } = world.record
    failOver(world, 'a', 0)
    // Each swap meets another stamp, so the members stay between confirmation and next view.
    const { record } = world
    let reads = 0
    Object.defineProperty(world, 'record', { get: () => ({ ...record, stamp: `s${reads++}` }) })
    world.run(10_000)
    const lost = { ...view, epoch: view.epoch + 1 }
    const envelope = { cluster: 'test', clusterId: view.clusterId, epoch: lost.epoch, address: 'a' }
    const message = { ...envelope, kind: 'view', view: lost, active: view.epoch }
    const b = world.at('b')
    b.machine.handle({ kind: 'received', from: world.at('a'), message }, world.now)
    world.run(10)
    expect([b.machine.view.epoch, factsOf(b, 'rejected')]).toEqual([view.epoch, []])
  })

  it('makes a newcomer wait although the record has no member', () => {
    const world = cluster('a')
    world.leave('a')
    world.run(500)
    world.timeline = 'standby'
    world.nearby = { dead: [], era: 0, ageMs: 0 }
    start(world, 'x')
    expect(world.secondsUntil('x')).toSatisfy((seconds) => seconds > 60 && seconds < 70)
  })

  it('is reported when the old primary still takes writes', () => {
    const world = cluster('abc')
    world.elsewhere.set('c', { record: world.record, timeline: 'standby' })
    world.run(20_000)
    expect(factsOf(world.at('c'), 'store-unsafe')).toHaveLength(1)
    expect(stopped(world, 'ab')).toEqual([])
  })

  it('is guarded against as soon as the last member of 0.2.0 has left', () => {
    const world = cluster('abc', 'primary', 'c')
    expect(world.record.view.store.timeline).toBeUndefined()
    world.timeline = 'standby'
    world.run(70_000)
    world.leave('c')
    world.run(3_000)
    expect([world.record.view.store.timeline, stopped(world, 'ab')]).toEqual(['standby', []])
  })
})

describe.each([
  ['by its address', 'primary', 'copy', 'copy'],
  ['by a restore', 'primary', 'copy', 'restored'],
  ['on a store without timelines', null, undefined, undefined],
])('a copy that was tried out is swapped in %s', (_, first, ofCopy, afterwards) => {
  it.each(['leave', 'crash'])('after the trial has ended by %s: no member stops', (end) => {
    const world = cluster('abc', first)
    const copy = { record: undefined, timeline: ofCopy }
    world.elsewhere.set('t', copy)
    // The trial's clock is an hour ahead.
    world.start('t', { founded: Math.floor((world.now + 3_600_000) / 125) })
    world.secondsUntil('t')
    const era = eraOf(world.at('t'))
    world[end]('t')
    world.run(500)
    Object.assign(world, { record: copy.record, timeline: afterwards })
    start(world, 'x')
    expect(world.secondsUntil(...'abcx')).toBeLessThan(8)
    expect(stopped(world, 'abc')).toEqual([])
    expect(eraOf(world.at('a'))).toBeGreaterThan(era)
  })
})
