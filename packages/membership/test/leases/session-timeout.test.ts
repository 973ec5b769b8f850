import { TIMING_DEFAULT, TIMING_FAST } from '@holdfast/membership'
import { describe, expect, it } from 'vitest'
import { StoreWorld, settled } from '../world/store-world.ts'
import { World } from '../world/world.ts'

const DAEMON = { defaultSessionTimeoutMs: 10_000 }

describe('on voters', () => {
  function running() {
    const world = new World({ seed: 5, genesis: ['a', 'b', 'c'] })
    for (const node of 'abc') world.start(node)
    world.run(8_000)
    const { ordered, machine } = world.process('a')
    const set = (ms: number) => {
      const number = ordered.length
      world.input('a', { kind: 'order', number, order: `timing default sessionTimeoutMs=${ms}` })
      world.runUntil(() => ordered.length > number, 60_000)
      return ordered[number].fault
    }
    return { world, machine, set }
  }

  it('the command needs no absent voter', () => {
    const { world, machine, set } = running()
    world.crash('c')
    world.run(8_000)
    expect([set(10_000), machine.timing.sessionTimeoutMs]).toEqual([undefined, 10_000])
  })

  it('the view names a former timeout while a lease may rest on it', () => {
    const { world, machine, set } = running()
    set(10_000)
    set(0)
    world.run(10_000)
    expect(machine.view).toMatchObject({ former: { sessionTimeoutMs: 10_000 } })
    world.run(3_000)
    expect([machine.view.former, machine.timing]).toStrictEqual([undefined, TIMING_DEFAULT])
  })
})

describe('on a store', () => {
  it.each([
    [DAEMON, 11],
    [{ ...DAEMON, sessionTimeoutMs: 0 }, 4],
    [{ ...DAEMON, listenMs: 0 }, 0],
  ])('a bootstrap with %j waits %d s', (options, seconds) => {
    const world = new StoreWorld()
    world.start('a', options)
    expect(world.secondsUntil('a')).toBeCloseTo(seconds, 0)
  })

  it.each([
    [{}, DAEMON, undefined],
    [DAEMON, {}, 10_000],
    [DAEMON, { timing: TIMING_DEFAULT }, 10_000],
  ])('a cluster of %j keeps its timeout when %j joins or restarts it', (first, later, ms) => {
    const world = settled('a', first)
    world.start('b', later)
    expect(world.secondsUntil('a', 'b')).toBeLessThan(1)
    world.leave('a', 'b')
    world.run(5_000)
    expect(world.record).toMatchObject({ format: ms ? 2 : 1, view: { members: [] } })
    const { machine } = world.start('c', later)
    expect(world.secondsUntil('c')).toBeLessThan(5)
    expect(machine.timing.sessionTimeoutMs).toBe(ms)
  })

  it('a stored grace period becomes a session timeout, and a node with a profile joins', () => {
    const world = settled('a', { timing: { ...TIMING_DEFAULT, graceMs: 5_000 } })
    const { machine } = world.start('b', { ...DAEMON, timing: TIMING_DEFAULT })
    expect(world.secondsUntil('a', 'b')).toBeLessThan(1)
    expect(machine.timing).toEqual({ ...TIMING_DEFAULT, sessionTimeoutMs: 8_000 })
  })

  it('a node that is given another timeout halts', () => {
    const world = settled('a', DAEMON)
    const { outputs } = world.start('b', { sessionTimeoutMs: 0 })
    world.run(2_000)
    expect(outputs.at(-1).reason).toContain('start the node without a session timeout')
  })

  it('a vacant record keeps the former timeout through two quick changes', () => {
    const world = settled('a', DAEMON)
    for (const timing of [TIMING_FAST, TIMING_DEFAULT]) {
      world.leave('a')
      world.run(500)
      world.start('a', { timing, sessionTimeoutMs: 0, listenMs: 0 })
      world.secondsUntil('a')
      expect(world.record.view).toMatchObject({ timing, former: { sessionTimeoutMs: 10_000 } })
    }
    world.run(13_000)
    expect(world.record.view.former?.sessionTimeoutMs).toBeUndefined()
  })
})
