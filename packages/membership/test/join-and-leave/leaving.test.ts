import { describe, expect, it } from 'vitest'
import { started, type World, type WorldOptions } from '../world/world.ts'

const running = (options: Partial<WorldOptions> = {}) => started({ seed: 9, ...options })

function memberNames(world: World, node: string): readonly string[] {
  return world.process(node).machine.view?.members.map((member) => member.node) ?? []
}

function isMarked(world: World, node: string): boolean {
  const { view } = world.process(node).machine
  return view?.members.find((member) => member.node === node)?.leaving === true
}

function leave(
  world: World,
  node: string,
  permanent = false,
): { markMs?: number; goneMs?: number } {
  const process = world.process(node)
  world.input(node, { kind: 'leave', permanent })
  const markMs = world.runUntil(() => isMarked(world, node) || process.ended !== undefined, 5000)
  world.input(node, { kind: 'handed-over' })
  const mayAct = world.mayContinue(process)
  expect(mayAct).toBe(false)
  const goneMs = world.runUntil(() => process.ended !== undefined, 5000)
  expect(process.ended).toBe('left')
  return {
    ...(markMs === undefined ? {} : { markMs }),
    ...(goneMs === undefined ? {} : { goneMs }),
  }
}

describe('a member that leaves', () => {
  it('serves half a second after its next start when it is the only voter', () => {
    const world = running({ genesis: ['a'] })
    leave(world, 'a')
    world.start('a')
    const ms = world.runUntil(() => world.serves('a'), 5000)
    // Quicker restarts would let the fencing tokens pass the wall-clock time.
    expect(ms).toBeGreaterThan(500)
    expect(ms).toBeLessThan(800)
  })

  for (const who of ['leader', 'follower']) {
    it(`is marked, then gone, each in less than 200 ms, as a ${who}`, () => {
      const world = running()
      const leader = world.leaderAt('a')
      const follower = leader === 'b' ? 'c' : 'b'
      const node = who === 'leader' ? leader : follower
      const rest = ['a', 'b', 'c'].filter((name) => name !== node)
      const { markMs, goneMs } = leave(world, node)
      expect(markMs).toBeLessThan(200)
      expect(goneMs).toBeLessThan(200)
      const activeMs = world.runUntil(() => world.serves(...rest), 5000)
      expect(activeMs).toBeLessThan(200)
      expect(memberNames(world, rest[0] ?? 'a')).toEqual(rest)
      expect(world.process(rest[0] ?? 'a').machine.view?.ghosts).toEqual([])
    })
  }

  it('hands on the lead as soon as it is marked, while it still has work', () => {
    const world = running()
    const leader = world.leaderAt('a')
    world.input(leader, { kind: 'leave' })
    world.run(400)
    expect(isMarked(world, leader)).toBe(true)
    expect(world.process(leader).machine.status(0).leader).not.toBe(leader)
  })

  it('need not say so before it says goodbye, also when it is alone', () => {
    const world = running({ genesis: ['solo'] })
    world.input('solo', { kind: 'handed-over' })
    world.run(1000)
    expect(world.process('solo').ended).toBe('left')
  })

  it('keeps its votes, so that three upgraded in turn always need two', () => {
    const world = running()
    for (const node of ['a', 'b', 'c']) {
      leave(world, node)
      world.run(1000)
      const other = node === 'a' ? 'b' : 'a'
      expect(world.process(other).machine.view?.voters.length).toBe(3)
      world.start(node)
      world.run(1000)
      expect(memberNames(world, other)).toEqual(['a', 'b', 'c'])
    }
  })

  it('takes its votes along when it leaves for good', () => {
    const world = running({ votes: { a: 2, b: 2, c: 1 } })
    leave(world, 'c', true)
    world.run(1000)
    expect(world.votersAt('a')).toEqual(['a', 'b'])
    leave(world, 'b', true)
    world.run(1000)
    expect(world.votersAt('a')).toEqual(['a'])
    expect(world.serves('a')).toBe(true)
  })

  it('comes to an end also when all voters leave for good', () => {
    const world = running()
    const processes = ['a', 'b', 'c'].map((node) => world.process(node))
    for (const { node } of processes) world.input(node, { kind: 'leave', permanent: true })
    world.run(500)
    for (const { node } of processes) world.input(node, { kind: 'handed-over' })
    world.run(5000)
    expect(processes.map(({ ended }) => ended)).toEqual(['left', 'left', 'left'])
  })

  it('lets a cluster of one stop and start again at once', () => {
    const world = running({ genesis: ['solo'] })
    const { clusterId, epoch } = world.process('solo').machine.view ?? {}
    leave(world, 'solo')
    world.run(100)
    const process = world.start('solo')
    const tookMs = world.runUntil(() => world.mayTakeOver(process), 20_000)
    expect(tookMs).toBeLessThan(4000)
    expect(process.machine.view?.clusterId).toBe(clusterId)
    expect(process.machine.view?.epoch).toBeGreaterThan(epoch ?? 0)
  })

  it('stops acting before its goodbye is heard by anybody', () => {
    const world = running()
    world.input('b', { kind: 'leave' })
    world.runUntil(() => isMarked(world, 'b'), 5000)
    expect(world.mayContinue(world.process('b'))).toBe(true)
    world.isolate('b')
    world.input('b', { kind: 'handed-over' })
    world.run(20)
    expect(world.mayContinue(world.process('b'))).toBe(false)
  })
})
