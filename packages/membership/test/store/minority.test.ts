import { describe, expect, it } from 'vitest'
import { type StoreWorld, settled } from '../world/store-world.ts'

const mayAct = (world: StoreWorld, node: string) => world.at(node).machine.mayContinue(world.now)

/** These nodes reach each other, but neither the rest nor the store. */
function cutOff(world: StoreWorld, nodes: string): void {
  world.isCut = (from, to) => nodes.includes(from) !== nodes.includes(to)
  world.isAway = (node) => nodes.includes(node)
}

/** The seconds until the survivor takes over. None of the others may act by then. */
function takeover(world: StoreWorld, survivor: string, others: string): number {
  cutOff(world, others)
  const seconds = world.secondsUntil(survivor)
  expect([...others].filter((node) => mayAct(world, node))).toEqual([])
  return seconds
}

describe('a minority takes over within 15 s', () => {
  it.each([
    ['abc', 'a'],
    ['abc', 'c'],
    ['abcde', 'c'],
    ['abcdefghi', 'i'],
  ])('of %s, %s alone', (names, survivor) => {
    expect(takeover(settled(names), survivor, names.replace(survivor, ''))).toBeLessThan(13.5)
  })

  it.each([500, 1_700, 2_500])('when the others die %d ms apart', (gapMs) => {
    const world = settled('abcde')
    for (const node of 'abc') {
      world.crash(node)
      world.run(gapMs)
    }
    world.crash('d')
    expect(world.secondsUntil('e')).toBeLessThan(14)
  })

  it('that has joined a view which never became active', () => {
    const world = settled('abc')
    world.crash('c')
    world.run(1_000)
    const { machine } = world.start('d')
    while (machine.view === undefined) world.run(10)
    world.run(50)
    expect(machine.activeEpoch).toBeLessThan(machine.view.epoch)
    expect(takeover(world, 'd', 'ab')).toBeLessThan(14)
  })

  it('that has lost its lease before it could evict', () => {
    const world = settled('abc')
    world.storeDelayMs = () => 450
    expect(takeover(world, 'c', 'ab')).toBeLessThan(15)
    expect(world.at('c').hasStopped).toBe(true)
  })

  it('although one of it leaves during the wait', () => {
    const world = settled('abcde')
    world.crash(...'abc')
    world.run(10_000)
    world.leave('d')
    expect(world.secondsUntil('e')).toBeLessThan(3.5)
  })
})

describe('the long wait stays', () => {
  it('with aloneMs as long as outageMs', () => {
    expect(takeover(settled('abc', { store: { aloneMs: 60_000 } }), 'a', 'bc')).toBeGreaterThan(66)
  })

  it('for members that may not know that aloneMs has fallen', () => {
    const world = settled('a', { store: { aloneMs: 40_000 } })
    for (const node of 'bcd') {
      world.start(node)
      world.run(2_000)
    }
    world.isCut = (from, to) => 'cd'.includes(to) && from === 'b'
    world.leave('a')
    world.isAway = (node) => 'cd'.includes(node)
    while (world.record.view.store.aloneMs === 40_000) world.run(10)
    expect(takeover(world, 'b', 'cd')).toBeGreaterThan(40)
  })

  it('for a new member that has heard none of the old ones in its view', () => {
    const world = settled('ab')
    world.start('c')
    world.answerDelayMs = ({ swap, by }) =>
      by.node === 'a' && swap?.next.view.members.length === 3 ? 1e9 : 0
    while (world.record.view.members.length < 3) world.run(10)
    expect(takeover(world, 'c', 'ab')).toBeGreaterThan(66)
  })
})

describe('without the store', () => {
  const exit = (world: StoreWorld) => world.at('c').machine.handle({ kind: 'exit' }, world.now)

  it.each([
    ['leaves', (world: StoreWorld) => world.leave('c'), false],
    ['exits', exit, false],
    ['goes silent', () => undefined, true],
  ])('for 45 s, a member %s', (_, stop, othersStop) => {
    const world = settled('abc')
    world.isAway = () => true
    world.run(15_000)
    stop(world)
    world.run(20)
    world.crash('c')
    world.start('d')
    world.run(5_000)
    const { outageMs, writeAgeMs } = world.at('a').machine.status(world.now).store
    expect(outageMs - writeAgeMs < 5_000).toBe(othersStop)
    world.run(25_000)
    world.isAway = () => false
    expect(world.secondsUntil(...'abd')).toBeLessThan(22)
    expect([...'ab'].map((node) => world.at(node).hasStopped)).toEqual([othersStop, othersStop])
  })

  it('news of the end of a member that has taken over revives nobody', () => {
    const world = settled('abc')
    const { machine, incarnation } = world.at('c')
    const { clusterId, epoch } = machine.view
    takeover(world, 'c', 'ab')
    const message = { kind: 'exited', cluster: 'test', address: 'c', clusterId, epoch }
    const { machine: ghost, outputs } = world.at('a')
    ghost.handle({ kind: 'received', from: { node: 'c', incarnation }, message }, world.now)
    world.run(2_000)
    expect(outputs.filter(({ fact }) => fact?.kind === 'rejected')).toEqual([])
    expect(mayAct(world, 'a')).toBe(false)
  })

  it.each([8_000, undefined])('a clock that lost %s ms ages the last grants', (lostMs) => {
    const world = settled('abc')
    world.isAway = () => true
    world.run(15_000)
    world.crash('c')
    world.at('a').machine.handle({ kind: 'clock-jumped', lostMs }, world.now)
    world.run(3_000)
    expect([mayAct(world, 'a'), mayAct(world, 'b')]).toEqual([false, true])
  })
})
