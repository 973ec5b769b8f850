import { TIMING_DEFAULT } from '@holdfast/membership'
import type { DurableRecord } from '@holdfast/membership/internal'
import { expect, it } from 'vitest'
import { backoffMs, probationMs } from '../../src/rules/back-off.ts'
import type { State } from '../../src/rules/state.ts'
import { started, type World } from '../world/world.ts'

function running(looping = { votes: 0 }): World {
  const hosts = { x: looping, y: looping }
  return started({ seed: 8, hosts })
}

/** Starts and kills the nodes again and again; returns for how much of the time the view was active. */
function loop(world: World, nodes: readonly string[], cycles: number): number {
  let active = 0
  for (let cycle = 0; cycle < cycles; cycle += 1) {
    for (const node of nodes) world.start(node)
    world.run(1000)
    for (const node of nodes) world.crash(node)
    world.run(1000)
    if (world.serves('a')) active += 1
  }
  return active / cycles
}

it('from its third eviction on, a node waits ever longer for its admission, unless it admits itself', () => {
  const waits = (self: string, now: number): readonly number[] =>
    [1, 2, 3, 4, 5, 6, 7].map((count) => {
      const evictions = new Map([['x', { count, last: 0 }]])
      const state = { peers: { evictions }, now, timing: TIMING_DEFAULT, self: { node: self } }
      return backoffMs(state as unknown as State, 'x') / 1000
    })
  expect(waits('a', 0)).toEqual([0, 0, 3, 6, 12, 24, 24])
  expect(waits('a', 6000)).toEqual([0, 0, 0, 0, 6, 18, 18])
  expect(waits('x', 0)).toEqual([0, 0, 0, 0, 0, 0, 0])
})

it('a name waits for its vote as if it had never been evicted after 20 promises of peace', () => {
  const waitAt = (now: number): number => {
    const evictions = new Map([['x', { count: 1, last: 0 }]])
    return probationMs(
      { peers: { evictions }, now, timing: TIMING_DEFAULT } as unknown as State,
      'x',
    )
  }
  expect([60_000, 60_001].map(waitAt)).toEqual([6000, 3000])
})

it('members that crash in a loop leave the others in peace most of the time', () => {
  const world = running()
  loop(world, ['x', 'y'], 15)
  expect(loop(world, ['x', 'y'], 30)).toBeGreaterThan(0.6)
  const epoch = world.process('a').machine.view?.epoch ?? 0
  const refused = world.processes.flatMap(({ facts }) => facts.map(({ fact }) => fact))
  expect(refused).toContainEqual(
    expect.objectContaining({
      kind: 'refused',
      reason: expect.stringMatching(/^x was evicted .* it may join in \d\d? s$/),
    }),
  )
  expect(epoch).toBeLessThan(60)
})

it('members that crash in a loop get no vote, so the others never need them', () => {
  const world = running({ votes: 1 })
  loop(world, ['x', 'y'], 15)
  const voters = world.votersAt('a')
  expect(voters).toEqual(['a', 'b', 'c'])
  world.crash('c')
  const isServing = (): boolean => world.serves('a', 'b')
  world.run(10_000)
  expect(isServing()).toBe(true)
})

it('a member that dies just before its time has come gets no vote', () => {
  const world = running({ votes: 1 })
  for (const node of ['x', 'y']) world.start(node)
  world.run(2500)
  for (const node of ['x', 'y']) world.crash(node)
  world.run(10_000)
  const voters = world.votersAt('a')
  expect(voters).toEqual(['a', 'b', 'c'])
})

it('a member that crashed again and again waits longer for its vote', () => {
  const world = running({ votes: 1 })
  loop(world, ['x', 'y'], 2)
  for (const node of ['x', 'y']) world.start(node)
  const votersCount = (): number => world.process('a').machine.view?.voters.length ?? 0
  const waitedMs = world.runUntil(() => votersCount() === 5, 60_000)
  // Two evictions: four promises of 3 s.
  expect(waitedMs).toBeGreaterThan(12_000)
  expect(waitedMs).toBeLessThan(16_000)
})

it('forgets what a name did after a time of peace', () => {
  const world = running()
  loop(world, ['x'], 15)
  world.run(30_000)
  world.start('x')
  expect(world.runUntil(() => world.serves('x'), 1000)).toBeDefined()
  world.run(61_000)
  for (let turn = 0; turn < 2; turn += 1) {
    world.crash('x')
    world.run(6000)
    world.start('x')
    expect(world.runUntil(() => world.serves('x'), 1000)).toBeDefined()
  }
})

it('a record that is full of ghosts keeps no dead member in the view', () => {
  const world = running()
  const ghosts = Array.from({ length: 512 }, (_, index) => ({
    node: `g${index}`,
    incarnation: index.toString(16).padStart(16, '0'),
  }))
  for (const node of ['a', 'b', 'c']) {
    world.crash(node)
    const { disk } = world.host(node).sim
    const { view, ...record } = disk.record as DurableRecord
    disk.record = { ...record, view: { ...view, epoch: 600, ghosts } }
  }
  world.start('a')
  world.start('b')
  const isHealed = (): boolean => world.serves('a', 'b')
  expect(world.runUntil(isHealed, 20_000)).toBeDefined()
  expect(world.process('a').machine.view?.ghosts.length).toBeLessThan(10)
})
