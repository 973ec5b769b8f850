/** What users of a cluster live through, in virtual time, with every invariant checked throughout. */
import { describe, expect, it } from 'vitest'
import { running, waitFor } from '../world/served.ts'
import { found, started, World } from '../world/world.ts'

describe('the first start', () => {
  it('makes an active view of three nodes within a second', () => {
    const world = found()
    expect(waitFor(world, ['a', 'b', 'c'])).toBeLessThan(1000)
    const [view] = world.process('a').views
    expect(view?.epoch).toBe(1)
    expect(view?.members.map(({ node, id, joined }) => [node, id, joined])).toEqual([
      ['a', 1, 1],
      ['b', 2, 1],
      ['c', 3, 1],
    ])
  })

  it('waits for the last of the first voters, however long it takes', () => {
    const world = new World({ seed: 2, genesis: ['a', 'b', 'c'] })
    world.start('a')
    world.start('b')
    world.run(60_000)
    expect(world.process('a').views).toEqual([])
    world.start('c')
    expect(waitFor(world, ['a', 'b', 'c'])).toBeLessThan(200)
  })

  it('makes a cluster of one by itself', () => {
    const world = found({ genesis: ['solo'] })
    expect(waitFor(world, ['solo'])).toBeLessThan(200)
  })

  it('is not repeated by a node that lost its disk while the others live', () => {
    const world = running()
    const { clusterId } = world.process('b').views[0] ?? {}
    world.crash('a')
    world.run(6000)
    world.start('a', { disk: 'lost' })
    waitFor(world, ['a', 'b', 'c'])
    expect(world.process('a').machine.view?.clusterId).toBe(clusterId)
  })

  it('finishes after its founder restarts half way', () => {
    const world = started({ seed: 4, faults: { storeMs: [20, 20] } }, 50)
    world.crash('a')
    world.run(1000)
    world.start('a')
    waitFor(world, ['a', 'b', 'c'])
  })
})

describe('a first start with a fault', () => {
  it('goes on when the founder loses its disk half way', () => {
    for (let seed = 1; seed <= 10; seed += 1) {
      const world = found({ seed, faults: { storeMs: [1, 30] } })
      world.run(10 + world.random.below(80))
      world.crash('a')
      world.start('a', { disk: 'lost' })
      waitFor(world, ['a', 'b', 'c'])
    }
  })
})

describe('a member that dies', () => {
  it('is replaced by an active view without it in 3 s at the median, leader or not', () => {
    for (const victim of ['follower', 'leader']) {
      const times: number[] = []
      for (let seed = 1; seed <= 15; seed += 1) {
        const world = running({ seed: `${victim} ${seed}` })
        world.run(world.random.below(500))
        const leader = world.leaderAt('b')
        const follower = leader === 'c' ? 'b' : 'c'
        const node = victim === 'leader' ? leader : follower
        world.crash(node)
        times.push(
          waitFor(
            world,
            ['a', 'b', 'c'].filter((name) => name !== node),
          ),
        )
      }
      times.sort((x, y) => x - y)
      expect(times[7], victim).toBeLessThanOrEqual(3000)
      expect(times[14], victim).toBeLessThanOrEqual(3300)
    }
  })

  it('comes back with its disk as a new start of the same name and number', () => {
    const world = running()
    world.crash('b')
    waitFor(world, ['a', 'c'])
    world.start('b')
    expect(waitFor(world, ['a', 'b', 'c'])).toBeLessThan(200)
    const member = world.process('a').machine.view?.members[1]
    expect([member?.node, member?.id]).toEqual(['b', 2])
    expect(member?.joined).toBeGreaterThan(1)
  })

  it('votes again without its disk only once a view has let the new disk in', () => {
    const world = running()
    const before = world.process('a').machine.view?.voters.find(({ node }) => node === 'b')
    world.crash('b')
    waitFor(world, ['a', 'c'])
    world.start('b', { disk: 'lost' })
    waitFor(world, ['a', 'b', 'c'])
    world.run(2000)
    const after = world.process('a').machine.view?.voters.find(({ node }) => node === 'b')
    expect(after?.storageId).not.toBe(before?.storageId)
    world.run(4000)
    world.crash('c')
    waitFor(world, ['a', 'b'])
  })

  it('does not end a cluster whose nodes all stop and start again', () => {
    const world = running()
    for (const node of ['a', 'b', 'c']) world.crash(node)
    for (const node of ['a', 'b', 'c']) world.start(node)
    expect(waitFor(world, ['a', 'b', 'c'])).toBeLessThan(6000)
  })
})

describe('a node that joins', () => {
  it('is active in less than 200 ms, and votes 3 s later when it has a disk', () => {
    const world = running({ hosts: { d: { votes: 0 }, e: { votes: 2 } } })
    world.start('d')
    expect(waitFor(world, ['a', 'b', 'c', 'd'])).toBeLessThan(200)
    world.start('e')
    expect(waitFor(world, ['a', 'b', 'c', 'd', 'e'])).toBeLessThan(200)
    const voters = (): unknown => world.votersAt('a')
    world.run(2500)
    expect(voters()).toEqual(['a', 'b', 'c'])
    world.run(1000)
    expect(voters()).toEqual(['a', 'b', 'c', 'e'])
  })

  it('with a witness between them, keeps the survivor of two going', () => {
    const world = running({
      genesis: ['a', 'b', 'w'],
      hosts: { w: { votes: 1, joinAs: 'witness' } },
    })
    expect(world.process('a').machine.view?.members.map(({ node }) => node)).toEqual(['a', 'b'])
    world.crash('a')
    waitFor(world, ['b'])
    expect(world.process('w').machine.view?.epoch).toBe(2)
  })
})
