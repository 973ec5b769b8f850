// @module-tag slow
import {
  type MembershipTiming,
  TIMING_DEFAULT,
  TIMING_FAST,
  TIMING_WAN,
} from '@holdfast/membership'
import { describe, expect, it } from 'vitest'
import { changeTiming } from '../../src/rules/admin-commands.ts'
import { formerTimingOverAt, nextTiming } from '../../src/rules/agreed-timing.ts'
import type { State } from '../../src/rules/state.ts'
import { viewOf } from '../world/lone-voter.ts'
import { started, type World } from '../world/world.ts'

const running = (timing: MembershipTiming) => started({ seed: 3, timing }, 3 * timing.promiseMs)

/** Asks `node` for another timing; returns when the view that brings it is active everywhere. */
function change(world: World, node: string, order: string): void {
  world.input(node, { kind: 'order', number: 1, order: `timing ${order}` })
  const isDone = (): boolean => world.process(node).ordered.length > 0
  expect(world.runUntil(isDone, 60_000)).toBeDefined()
  expect(world.process(node).ordered[0]?.fault).toBeUndefined()
}

/** For how long an evicted node acted beside one that could take its place over; never, if all is well. */
function overlapMs(world: World, lonely: string): number {
  const process = world.process(lonely)
  const others = [...world.hosts.keys()].filter((node) => node !== lonely)
  world.isolate(lonely)
  let overlap = 0
  const cutAt = world.now
  const isOver = (): boolean => {
    const taker = others.find((node) => {
      const other = world.process(node)
      const isOut = other.machine.view?.members.every((member) => member.node !== lonely) ?? false
      return isOut && world.mayTakeOver(other)
    })
    if (taker !== undefined && world.mayContinue(process)) overlap = world.now - cutAt
    return taker !== undefined && !world.mayContinue(process)
  }
  expect(world.runUntil(isOver, 90_000)).toBeDefined()
  return overlap
}

describe('the timing of a cluster', () => {
  it('is that of the view: who was given none takes it', () => {
    const world = running(TIMING_WAN)
    world.addHost('d', { votes: 1 })
    for (const node of ['d', 'c']) {
      world.crash(node)
      world.start(node, { timing: 'none' })
    }
    const areBack = (): boolean => world.serves('a', 'b', 'c', 'd')
    expect(world.runUntil(areBack, 60_000)).toBeDefined()
    expect(world.process('d').machine.timing).toEqual(TIMING_WAN)
  })

  it('lets a node in that was given the new one, although its disk has the old one', () => {
    const world = running(TIMING_DEFAULT)
    world.crash('c')
    change(world, 'a', 'fast')
    world.start('c', { timing: TIMING_FAST })
    expect(world.runUntil(() => world.serves('c'), 20_000)).toBeDefined()
  })

  it('halts a node that was given another, with both names and what to do', () => {
    const world = running(TIMING_DEFAULT)
    world.addHost('d', { votes: 0 })
    world.crash('c')
    for (const node of ['c', 'd']) {
      const process = world.start(node, { timing: TIMING_FAST })
      world.run(3000)
      expect(process.ended).toBe('halted')
      expect(process.endedReason).toContain('given the timing fast')
      expect(process.endedReason).toContain('agreed on default')
      expect(process.endedReason).toContain('"holdfast timing fast"')
    }
  })

  it('never lets two act when nodes are restarted with another, one after the other', () => {
    const world = running(TIMING_DEFAULT)
    for (const node of ['a', 'b']) {
      world.crash(node)
      world.run(300)
      world.start(node, { timing: TIMING_FAST })
      world.run(300)
      world.crash(node)
      world.start(node)
      world.run(8000)
    }
    expect(overlapMs(world, 'c')).toBe(0)
  })
})

describe('an order to change the timing', () => {
  it.each([
    [TIMING_DEFAULT, 'fast', TIMING_FAST],
    [TIMING_FAST, 'wan', TIMING_WAN],
    [
      TIMING_DEFAULT,
      'fast promiseMs=1500 rho=0.05',
      { ...TIMING_FAST, promiseMs: 1500, rho: 0.05 },
    ],
  ])('reaches everybody while locks are held', (from, order, to) => {
    const world = running(from)
    const processes = [...world.processes]
    change(world, 'b', order)
    world.run(20_000)
    for (const process of processes) {
      expect(process.machine.timing).toEqual(to)
      expect(world.mayTakeOver(process)).toBe(true)
      expect(process.facts.map(({ fact }) => fact.kind)).not.toContain('lease-lost')
    }
  })

  it('that cannot be carried out says why', () => {
    const world = running(TIMING_DEFAULT)
    const orders = [
      'timing',
      'timing quick',
      'timing fast promiseMs=12',
      'timing fast promise=2000',
      'timing fast guardMs=1 suspectMs=400 electionMs=299 installMs=1 retryMs=1 batchMs=151',
      'timing default electionMs=1000 batchMs=500',
    ]
    orders.forEach((order, number) => void world.input('a', { kind: 'order', number, order }))
    const faults = world.process('a').ordered.map(({ fault }) => fault)
    expect(faults[0]).toContain('write "timing default|fast|wan [FIELD=VALUE]..."')
    expect(faults[1]).toBe(
      '"timing quick" is not right: write "timing default|fast|wan [FIELD=VALUE]..."',
    )
    expect(faults[2]).toBe(
      'suspectMs must be below promiseMs; promiseMs must be at least 4 heartbeatMs; ' +
        'the lease must exceed 2 heartbeatMs',
    )
    expect(faults[3]).toContain('is not right')
    expect(faults.slice(4).join().split('; ')).toEqual([
      'guardMs must be at least 70',
      'suspectMs must be at least 500',
      'electionMs must be at least 500',
      'installMs must be at least 500',
      'retryMs must be at least 30',
      'electionMs must be at least 2 heartbeatMs',
      'batchMs must not exceed heartbeatMs',
    ])
  })

  it('cannot make the cluster wait for longer than `wan` promises, or than it does already', () => {
    const errorOf = (present: Partial<MembershipTiming>, words: string): string | undefined =>
      changeTiming(words.split(' '))?.errorOf(viewOf(5, { timing: { ...TIMING_WAN, ...present } }))
    const all = (ms: number): string => `wan promiseMs=${ms} electionMs=${ms} installMs=${ms}`
    expect(errorOf({}, all(10_000))).toBeUndefined()
    expect(errorOf({}, all(10_001))).toBe(
      'promiseMs must be at most 10000; electionMs must be at most 10000; installMs must be at most 10000',
    )
    expect(errorOf({ promiseMs: 20_000 }, all(20_000))).toBeUndefined()
    expect(errorOf({ electionMs: 20_000 }, 'wan electionMs=20000')).toBeUndefined()
  })

  it('is active at once, because no member has gone', () => {
    const world = running(TIMING_WAN)
    change(world, 'a', 'fast')
    world.run(1000)
    expect(world.serves('a')).toBe(true)
  })

  it('waits until no lease rests on the timing before the last change', () => {
    const world = running(TIMING_WAN)
    change(world, 'a', 'fast')
    const from = world.now
    world.input('b', { kind: 'order', number: 1, order: 'timing default' })
    const isDone = (): boolean => world.process('b').ordered.length > 0
    expect(world.runUntil(isDone, 60_000)).toBeDefined()
    expect(world.now - from).toBeGreaterThan(TIMING_WAN.promiseMs - 100)
    expect(world.process('b').machine.view?.former?.promiseMs).toBe(TIMING_FAST.promiseMs)
  })
})

describe('the timing before the last change', () => {
  it('is kept for one promise from the change on, whatever views come meanwhile', () => {
    const former = { epoch: 6, promiseMs: 3000, rho: 0 }
    const timing = { ...TIMING_FAST, rho: 0 }
    const [before, view] = [viewOf(6, { timing, former }), viewOf(7, { timing, former })]
    const state = { now: 4000, waits: { formerTimingUntil: 4000 } } as State
    expect(formerTimingOverAt(state, viewOf(5), before)).toBe(7000)
    expect(formerTimingOverAt(state, before, view)).toBe(4000)
    expect(nextTiming(state, view)).toEqual({ timing })
    expect(nextTiming({ ...state, now: 3999 }, view)).toEqual({ timing, former })
  })
})

describe('a member that is cut off while the timing changes', () => {
  it('has stopped before anybody takes over, also when its voters restart and forget', () => {
    const world = running(TIMING_WAN)
    const lonely = world.process('c')
    // Its last leases are of the long timing; all others go on with the short one.
    world.isolate('c')
    world.input('a', { kind: 'order', number: 1, order: 'timing fast' })
    world.run(1500)
    expect(world.process('a').machine.timing).toEqual(TIMING_FAST)
    for (const node of ['a', 'b']) {
      world.crash(node)
      world.start(node, { timing: 'none' })
      world.isolate('c')
    }
    const isTaken = (): boolean => world.serves('a') || world.serves('b')
    expect(world.runUntil(isTaken, 60_000)).toBeDefined()
    expect(world.mayContinue(lonely)).toBe(false)
  })

  it('keeps its leases of the longer timing, and they are waited for', () => {
    const world = running(TIMING_WAN)
    change(world, 'a', 'fast')
    world.run(400)
    expect(world.process('c').machine.timing).toEqual(TIMING_FAST)
    expect(overlapMs(world, 'c')).toBe(0)
  })

  it('is promised nothing that a voter could not remember after a restart', () => {
    const world = running(TIMING_FAST)
    world.setFaults({ storeMs: [300, 300] })
    world.input('a', { kind: 'order', number: 1, order: 'timing fast promiseMs=10000' })
    const isChanged = (): boolean => world.process('c').machine.timing.promiseMs > 1000
    expect(world.runUntil(isChanged, 10_000)).toBeDefined()
    // The disks of the voters do not have the new view yet when they die.
    world.run(100)
    for (const node of ['a', 'b']) {
      world.crash(node)
      world.start(node, { timing: 'none' })
    }
    expect(overlapMs(world, 'c')).toBe(0)
  })
})
