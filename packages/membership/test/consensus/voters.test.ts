import { describe, expect, it } from 'vitest'
import { started, World, type WorldOptions } from '../world/world.ts'

/** How a cluster keeps its voters while its operators replace, add and remove machines. */
const running = (options: Partial<WorldOptions> = {}) => started({ seed: 6, ...options })

const votersOf = (world: World, node: string): string => world.votersAt(node).join('')

/** A graceful shutdown, as `SIGTERM` brings about. */
function stop(world: World, ...nodes: readonly string[]): void {
  for (const node of nodes) world.input(node, { kind: 'leave' })
  world.run(400)
  for (const node of nodes) world.input(node, { kind: 'handed-over' })
  world.run(2000)
  for (const node of nodes) world.crash(node)
}

/** What the node says from now on. */
function kindsFrom(world: World, node: string): Set<string> {
  const kinds = new Set<string>()
  world.rule = (from, _, { kind }) => {
    if (from === node) kinds.add(kind)
    return undefined
  }
  return kinds
}

const late = { votes: 1 }

describe('the only vote of a member that leaves', () => {
  function withStandby(): World {
    const world = running({ genesis: ['a'], hosts: { b: late } })
    world.start('b')
    world.run(4000)
    expect(votersOf(world, 'a')).toBe('a')
    return world
  }

  it.each([
    { isDead: false, voters: 'b' },
    { isDead: true, voters: 'a' },
  ])('goes to $voters when packets of b are late, and its death is $isDead', (row) => {
    const world = withStandby()
    world.rule = (from) => (from === 'b' ? 600 : undefined)
    world.run(1000)
    if (row.isDead) world.crash('b')
    world.input('a', { kind: 'leave' })
    world.run(3000)
    expect(votersOf(world, 'a')).toBe(row.voters)
  })

  it.each([false, true])(
    'goes to a member that has only just joined; permanent: %s',
    (permanent) => {
      const world = running({ genesis: ['a'], hosts: { b: late } })
      world.start('b')
      world.runUntil(() => world.serves('a', 'b'), 5000)
      world.input('a', { kind: 'leave', permanent })
      world.run(100)
      world.input('a', { kind: 'handed-over' })
      world.run(10_000)
      expect([world.process('a').ended, world.serves('b')]).toEqual(['left', true])
    },
  )

  it('goes to a member of 0.5.0, which echoes no poll', () => {
    const world = withStandby()
    world.rule = (from, _, message) => {
      if (from === 'b') Reflect.deleteProperty(message, 'polled')
      return undefined
    }
    world.input('a', { kind: 'leave' })
    world.run(1000)
    expect(votersOf(world, 'a')).toBe('b')
  })
})

describe('the vote of a voter that is gone', () => {
  it('passes to the machine that replaces it, whatever its name', () => {
    const world = running({ hosts: { d: late } })
    world.crash('c')
    world.run(6000)
    expect(votersOf(world, 'a')).toBe('abc')
    world.start('d')
    world.run(1000)
    expect(votersOf(world, 'a')).toBe('abc')
    world.run(3000)
    expect(votersOf(world, 'a')).toBe('abd')
    world.crash('b')
    world.run(6000)
    expect(world.serves('a', 'd')).toBe(true)
  })

  it('passes to a member that stands by, and is not given back', () => {
    const world = running({ genesis: ['a', 'b', 'c', 'd'] })
    expect(votersOf(world, 'a')).toBe('abc')
    world.crash('b')
    world.run(6000)
    expect(votersOf(world, 'a')).toBe('acd')
    world.start('b')
    world.run(2000)
    expect(votersOf(world, 'a')).toBe('acd')
  })

  it('stays with its disk when nobody can take it: a crash never lowers the quorum', () => {
    const world = running()
    world.crash('c')
    world.run(60_000)
    expect(votersOf(world, 'a')).toBe('abc')
    world.crash('b')
    world.run(10_000)
    expect(world.serves('a')).toBe(false)
    world.start('c')
    expect(world.runUntil(() => world.serves('a', 'c'), 10_000)).toBeDefined()
  })
})

it('five nodes go on as two when three are stopped quickly, one after the other', () => {
  const world = running({ genesis: [...'abcde'] })
  for (const node of 'edc') {
    world.input(node, { kind: 'leave' })
    world.runUntil(() => world.process(node).machine.view?.members.at(-1)?.leaving === true, 2000)
    world.input(node, { kind: 'handed-over' })
    expect(world.runUntil(() => world.process(node).ended === 'left', 5000)).toBeDefined()
  }
  world.run(6000)
  expect(world.serves('a', 'b')).toBe(true)
})

describe('a member that has died, and is not suspected yet,', () => {
  it('is not left as the only voter when another one leaves for good', () => {
    const world = running({ genesis: ['a', 'b'] })
    world.crash('b')
    world.input('a', { kind: 'leave', permanent: true })
    world.run(6000)
    expect(votersOf(world, 'a')).toBe('a')
    expect(world.serves('a')).toBe(true)
  })

  it('does not become the tie breaker that each quorum would need', () => {
    const world = running({ genesis: ['a', 'b'], tieBreaker: 'a' })
    world.crash('b')
    world.input('a', { kind: 'order', number: 1, order: 'tie-breaker b' })
    world.run(10_000)
    expect(world.serves('a')).toBe(true)
  })
})

describe('a witness that starts beside a cluster', () => {
  const witness = { votes: 1, joinAs: 'witness' } as const

  it('that has died gives its vote to a member', () => {
    const world = running({ genesis: ['a', 'b', 'w'], hosts: { w: witness, d: late } })
    world.crash('w')
    world.start('d')
    world.run(8000)
    expect(votersOf(world, 'a')).toBe('abd')
  })

  it.each([1, 2, 3, 4, 5, 6])('that led and lost its disk gets its vote back, seed %i', (seed) => {
    const world = running({ seed, genesis: ['a', 'b', 'c'], hosts: { a: witness } })
    world.crash('a')
    world.start('a', { disk: 'lost' })
    world.run(12_000)
    world.crash('b')
    world.run(10_000)
    expect(world.serves('c')).toBe(true)
  })

  it('can be removed', () => {
    const world = running({ genesis: ['a', 'b', 'w'], hosts: { w: witness } })
    world.crash('w')
    world.input('a', { kind: 'order', number: 1, order: 'remove w' })
    world.run(3000)
    expect(world.process('a').ordered).toEqual([{ kind: 'ordered', number: 1 }])
  })

  it('gets a vote when it has asked for one long enough, and lets the others bear a crash', () => {
    const world = running({ genesis: ['a', 'b'], hosts: { w: witness } })
    world.start('w')
    world.run(2500)
    expect(votersOf(world, 'a')).toBe('a')
    world.run(2500)
    expect(votersOf(world, 'a')).toBe('abw')
    world.crash('b')
    world.run(10_000)
    expect(world.serves('a')).toBe(true)
    expect(votersOf(world, 'a')).toBe('abw')
  })

  it('asks for admission only while it has no vote in an agreed view', () => {
    const world = new World({ seed: 6, genesis: ['a', 'b', 'w'], hosts: { w: witness } })
    const kinds = kindsFrom(world, 'w')
    for (const node of ['w', 'b']) world.start(node)
    world.run(1000)
    expect(kinds).toContain('join')
    world.start('a')
    world.run(5000)
    kinds.clear()
    world.run(5000)
    expect(kinds).toContain('heartbeat')
    expect(kinds).not.toContain('join')
  })

  it('asks again when the cluster has taken its vote', () => {
    const world = running({ genesis: ['a', 'b'], hosts: { w: witness } })
    world.start('w')
    world.run(5000)
    for (const [order, voters] of [
      ['voters 1', 'a'],
      ['voters 3', 'abw'],
    ] as const) {
      world.input('a', { kind: 'order', number: 1, order })
      world.run(6000)
      expect(votersOf(world, 'a')).toBe(voters)
    }
  })
})

describe('a cluster that shrinks in order', () => {
  it('leaves its only vote to a member, and not to a node that is just coming back', () => {
    const world = running()
    world.crash('c')
    world.run(6000)
    world.start('c')
    world.input('a', { kind: 'leave', permanent: true })
    world.run(1000)
    expect(votersOf(world, 'b')).toBe('b')
  })

  it('goes on with one node of five, and grows again', () => {
    const names = ['a', 'b', 'c', 'd', 'e']
    const world = running({ genesis: names })
    const electorates = ['e', 'd', 'c', 'b'].map((node) => {
      stop(world, node)
      expect(world.serves('a')).toBe(true)
      return votersOf(world, 'a')
    })
    expect(electorates).toEqual(['abcde', 'abc', 'abc', 'a'])
    for (const node of ['b', 'c', 'd', 'e']) world.start(node)
    world.run(5000)
    expect(world.serves('a', 'b', 'c', 'd', 'e')).toBe(true)
    expect(votersOf(world, 'a')).toBe('abcde')
  })

  it('lets either of two nodes stop while the other goes on', () => {
    for (const [leaver, other] of [
      ['a', 'b'],
      ['b', 'a'],
    ] as const) {
      const world = running({ genesis: ['a', 'b'] })
      stop(world, leaver)
      expect(world.serves(other)).toBe(true)
    }
  })

  it('gives no vote up when all stop at once, so any two disks of three start it again', () => {
    const world = running()
    stop(world, 'a', 'b', 'c')
    world.start('b')
    world.start('c')
    expect(world.runUntil(() => world.serves('b', 'c'), 10_000)).toBeDefined()
    expect(votersOf(world, 'b')).toBe('abc')
  })
})

it('goes on when a removal leaves two of three nodes and one of them loses its disk at once', () => {
  const world = running()
  world.crash('c')
  world.run(6000)
  world.input('a', { kind: 'order', number: 1, order: 'remove c' })
  world.runUntil(() => !votersOf(world, 'a').includes('c'), 5000)
  const [keeper, other] = votersOf(world, 'a').startsWith('a') ? ['a', 'b'] : ['b', 'a']
  world.crash(other)
  world.run(1000)
  world.start(other, { disk: 'lost' })
  expect(world.runUntil(() => world.serves('a', 'b'), 20_000)).toBeDefined()
  expect(votersOf(world, keeper)).toBe(keeper)
})

describe('the number of voters', () => {
  it('is kept to the limit of the cluster, the longest members first', () => {
    const names = ['a', 'b', 'c', 'd', 'e', 'f', 'g']
    expect(votersOf(running({ genesis: names }), 'a')).toBe('abcde')
    expect(votersOf(running({ genesis: names, votersMax: 3 }), 'a')).toBe('abc')
    expect(votersOf(running({ genesis: names, votersMax: 7 }), 'a')).toBe('abcdefg')
  })

  it('is no obstacle for new disks, however many members ask for a vote', () => {
    const names = ['d', 'e', 'f', 'g', 'h']
    const hosts = Object.fromEntries(names.map((node) => [node, late]))
    const world = running({ hosts })
    for (const node of names) world.start(node)
    world.run(3000)
    for (const node of ['a', 'b', 'c']) {
      world.crash(node)
      world.run(6000)
      world.start(node, { disk: 'lost' })
      world.run(1000)
    }
    expect(world.serves('a', 'b', 'c')).toBe(true)
    expect(world.process('a').machine.view?.voters.length).toBe(5)
  })
})
