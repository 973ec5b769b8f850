import { checkTiming, leaseMs, TIMING_DEFAULT, waitMs } from '@holdfast/membership'
import { driftUpgradeCommand, TIMINGS } from '@holdfast/membership/internal'
import { describe, expect, it } from 'vitest'
import { changeTiming } from '../../src/rules/admin-commands.ts'
import { viewOf } from '../world/lone-voter.ts'
import { settled } from '../world/store-world.ts'
import { started } from '../world/world.ts'

const legacy = { ...TIMING_DEFAULT, rho: 0.01 }

it.each(Object.entries(TIMINGS))(
  'the timing %s covers one clock that slews by 1/12',
  (_, timing) => {
    for (const ratio of [1.01 / (11 / 12), 13 / 12 / 0.99]) {
      expect((leaseMs(timing) + timing.guardMs) * ratio).toBeLessThan(timing.promiseMs)
      expect(waitMs(timing, 60_000)).toBeGreaterThan(60_000 * ratio)
    }
  },
)

describe('a forward step', () => {
  const step = { kind: 'clock-jumped', lostMs: 500 } as const

  it('shortens the lease by its length, also after a late echo', () => {
    const world = started({ seed: 1 }, 9_000)
    const left = (): number => world.process('b').machine.leaseRemaining(world.localNow('b'))
    world.rule = (_, to, { kind }) => (to === 'b' && kind === 'support' ? 600 : undefined)
    world.run(2_000)
    const before = left()
    world.input('b', step)
    expect(left()).toBeCloseTo(before - 500)
    world.run(500)
    expect(left()).toBeCloseTo(before - 500)
  })

  it.each(['a', 'abc'])('stops no member of %s on a store', (names) => {
    const world = settled(names)
    world.at('a').machine.handle(step, world.now)
    world.run(5_000)
    expect(world.at('a').hasStopped).toBe(false)
  })

  it('counts against the outage time', () => {
    const world = settled('a')
    const { machine } = world.at('a')
    world.isAway = () => true
    machine.handle({ ...step, lostMs: 7_000 }, world.now)
    world.run(500)
    expect(machine.mayContinue(world.now)).toBe(true)
    world.run(2_500)
    expect(machine.mayContinue(world.now)).toBe(false)
  })
})

describe('a cluster with the timing of 0.2.0', () => {
  const upgrade = { kind: 'order', number: 1, order: driftUpgradeCommand(legacy) ?? '' } as const

  it('takes the new rho by one order, and voters start with either', () => {
    const world = started({ seed: 1, timing: legacy }, 9_000)
    for (const timing of [TIMING_DEFAULT, legacy]) {
      world.crash('c')
      world.start('c', { timing })
      expect(world.runUntil(() => world.serves('c'), 20_000)).toBeDefined()
      world.input('a', upgrade)
      expect(world.runUntil(() => !world.mayContinue(world.process('a')), 9_000)).toBeUndefined()
      expect(world.process('c').machine.timing).toEqual(TIMING_DEFAULT)
    }
  })

  it('does so on a store', () => {
    const world = settled('ab', { timing: legacy })
    world.start('c', { timing: TIMING_DEFAULT })
    expect(world.secondsUntil(...'abc')).toBeLessThan(5)
    world.at('b').machine.handle(upgrade, world.now)
    world.run(9_000)
    world.start('d', { timing: legacy })
    expect(world.secondsUntil(...'abcd')).toBeLessThan(5)
    expect(world.record?.view.timing).toEqual(TIMING_DEFAULT)
    expect([...'abc'].filter((node) => world.at(node).hasStopped)).toEqual([])
  })

  it('keeps options with a tight lease valid, but takes no such order', () => {
    expect(checkTiming({ ...TIMING_DEFAULT, guardMs: 1_900 })).toEqual([])
    expect(changeTiming(['default', 'guardMs=1900'])?.errorOf(viewOf(5))).toMatch(/lease/)
  })

  it.each(['a', 'ab'])('fails over at most 15 %% sooner when %s of abc die', (dead) => {
    const [before = 0, after = 0] = [legacy, TIMING_DEFAULT].map((timing) => {
      const world = settled('abc', { timing })
      world.crash(...dead)
      return world.secondsUntil(...'abc'.slice(dead.length))
    })
    expect(after / before).toBeLessThan(1.15)
  })
})
