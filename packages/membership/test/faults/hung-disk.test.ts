import { TIMING_DEFAULT } from '@holdfast/membership'
import { describe, expect, it } from 'vitest'
import { createLoneVoter, said } from '../world/lone-voter.ts'
import { introduction, joining, nobody, own, roles } from '../world/roles.ts'
import { started, World } from '../world/world.ts'

/** A cluster at rest, and the name of its leader. */
function running(genesis: readonly string[]): { readonly world: World; readonly leader: string } {
  const world = started({ seed: 1, genesis }, 8000)
  return { world, leader: world.leaderAt('a') }
}

/** How long it takes until nobody waits for a dead node: a view without it is active. */
function takeOverMs(world: World, watcher: string, dead: string): number | undefined {
  return world.runUntil(() => {
    const { view, activeEpoch } = world.process(watcher).machine
    const isMember = view?.members.some(({ node }) => node === dead) ?? true
    return !isMember && activeEpoch === view?.epoch
  })
}

describe('a disk that hangs', () => {
  const beat = { kind: 'heartbeat', sequence: 3, active: 5, suspects: [], lateness: 0 }
  const ballot = { round: 20, node: 'c' }

  it('of a voter costs no member its lease, and not the voter its leader', () => {
    const voter = createLoneVoter()
    voter.hangDisk()
    expect(said(voter.hear('c', { kind: 'prepare', ballot }))).toEqual([])
    voter.pass(1400)
    const orders = voter.hear('c', { ...beat, leading: ballot })
    expect(said(orders)).toMatchObject([['c', { kind: 'support', echo: 3 }]])
    voter.pass(200)
    expect(voter.machine.status(voter.now).leader).toBe('c')
  })

  it('of the leader lets another voter stand at once', () => {
    const voter = roles.leader()
    voter.hangDisk()
    voter.hear('d', joining)
    voter.pass(100 + TIMING_DEFAULT.installMs)
    const answers = said(voter.hear('c', { kind: 'pre-vote', ballot }))
    expect(answers).toEqual([['c', { kind: 'pre-vote-granted', ballot }]])
  })

  it('for a moment leaves the leader a member', () => {
    const voter = roles.leader()
    voter.hangDisk()
    voter.hear('c', { kind: 'notes', number: 1, notes: ['news'] })
    voter.pass(100)
    const accepted = { kind: 'accepted', ballot: own, outstanding: nobody }
    const promise = { kind: 'promise', ballot: own, outstanding: nobody, introduction }
    for (const node of ['a', 'c']) voter.hear(node, accepted)
    for (const node of ['a', 'c']) voter.hear(node, promise)
    for (const node of ['a', 'c']) voter.hear(node, { kind: 'installed', installed: 6 })
    voter.pass(1400)
    const orders = [...voter.answerDisk(), ...voter.pass(1000)]
    expect(said(orders).filter(([, body]) => 'view' in body)).toEqual([])
    expect(voter.machine.activeEpoch).toBe(5)
    voter.answerDisk()
    expect(voter.machine.activeEpoch).toBe(6)
  })

  it.each([3, 5])('of the leader costs it the lead: %i nodes admit a newcomer', (size) => {
    const { world, leader } = running(['a', 'b', 'c', 'd', 'e'].slice(0, size))
    const watcher = leader === 'a' ? 'b' : 'a'
    world.hangDisk(leader)
    world.addHost('x', { votes: 0 })
    world.start('x')
    const isServing = (): boolean => world.serves('x')
    expect(world.runUntil(isServing, 15_000)).toBeDefined()
    expect(world.leaderAt(watcher)).not.toBe(leader)
  })

  it('of a voter that hears nobody lets it ask for no votes', () => {
    const { world, leader } = running(['a', 'b', 'c'])
    world.hangDisk(leader)
    world.addHost('x', { votes: 0 })
    world.start('x')
    const { facts } = world.process(leader)
    const isHung = (): boolean => facts.some(({ fact }) => fact.kind === 'disk-hangs')
    expect(world.runUntil(isHung, 10_000)).toBeDefined()
    const said = new Set<string>()
    world.rule = (from, _, { kind }) => {
      if (from === leader) said.add(kind)
      return 'drop'
    }
    world.run(20_000)
    expect(said).toContain('heartbeat')
    expect(said).not.toContain('pre-vote')
  })

  it('of the leader does not keep what a dead member held', () => {
    const { world, leader } = running(['a', 'b', 'c', 'd', 'e'])
    const [dead = '', watcher = ''] = ['a', 'b', 'c'].filter((node) => node !== leader)
    world.hangDisk(leader)
    world.crash(dead)
    expect(takeOverMs(world, watcher, dead)).toBeLessThan(15_000)
  })

  it('of a member keeps it out until the disk is back, without a view for each try', () => {
    const { world, leader } = running(['a', 'b', 'c'])
    const [sick = '', watcher = ''] = ['a', 'b', 'c'].filter((node) => node !== leader)
    world.hangDisk(sick)
    world.addHost('x', { votes: 0 })
    world.start('x')
    expect(takeOverMs(world, watcher, sick)).toBeLessThan(15_000)
    world.start(sick)
    world.run(10_000)
    const { view } = world.process(watcher).machine
    const before = view?.epoch ?? 0
    world.run(30_000)
    expect(world.process(watcher).machine.view?.epoch).toBe(before)
    world.answerDisk(sick)
    const isBack = (): boolean => world.serves(sick)
    expect(world.runUntil(isBack, 5000)).toBeDefined()
  })

  it('of the founder keeps the first view waiting, and no longer than it hangs', () => {
    const genesis = ['a', 'b', 'c']
    const world = new World({ seed: 1, genesis })
    world.hangDisk('a')
    for (const node of genesis) world.start(node)
    world.run(10_000)
    expect(world.process('b').machine.view).toBeUndefined()
    world.answerDisk('a')
    const isServing = (): boolean => world.serves('b')
    expect(world.runUntil(isServing, 5000)).toBeDefined()
  })

  it('that comes back lets its node lead again', () => {
    const { world } = running(['a'])
    const isWriting = (): boolean => (world.host('a').unanswered ?? []).length > 0
    const diskFacts = (): readonly (readonly [string, number])[] =>
      world
        .process('a')
        .facts.flatMap(({ at, fact: { kind } }) => (kind.startsWith('disk-') ? [[kind, at]] : []))
    world.hangDisk('a')
    world.addHost('x', { votes: 0 })
    world.start('x')
    world.runUntil(isWriting, 5000)
    const since = world.now
    world.run(10_000)
    expect(diskFacts()).toEqual([['disk-hangs', since + TIMING_DEFAULT.installMs]])
    expect(world.process('a').machine.status(0)).toMatchObject({
      role: 'follower',
      leader: undefined,
    })
    world.answerDisk('a')
    expect(diskFacts()[1]).toEqual(['disk-answers', world.now])
    const isServing = (): boolean => world.serves('x')
    expect(world.runUntil(isServing, 10_000)).toBeDefined()
  })
})
