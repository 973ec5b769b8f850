// @module-tag slow
import { foundAnew, type View } from '@holdfast/membership'
import { describe, expect, it } from 'vitest'
import { started, World } from '../world/world.ts'

/** Who may found a cluster, and what becomes of two clusters of one name. */
const LISTEN_MS = 1000

/** `a` was started alone, and the others joined it. */
function grown(names: readonly string[], isUnchecked = false): World {
  const joins = { votes: 1, genesis: ['a'], peers: ['a'] }
  const hosts = Object.fromEntries(names.slice(1).map((node) => [node, joins]))
  const first = { votes: 1, peers: [], listenMs: LISTEN_MS }
  const world = new World({ seed: 1, genesis: ['a'], hosts: { a: first, ...hosts }, isUnchecked })
  for (const node of names) {
    world.start(node)
    world.run(2000)
  }
  // The votes of those who joined follow in views of their own.
  world.run(6000)
  return world
}

/** As a daemon does: an evicted process is followed by a new one with the same disk. */
function runOn(world: World, forMs: number): void {
  const end = world.now + forMs
  while (world.now < end) {
    world.run(50)
    for (const { node, process } of world.hosts.values()) {
      if (process?.ended === 'evicted') world.start(node)
    }
  }
}

/** The clusters whose nodes may act, each with them. */
function serving(world: World): readonly string[] {
  const clusters = new Map<string, string[]>()
  for (const { node, process } of world.hosts.values()) {
    if (process === undefined || !world.mayContinue(process)) continue
    const { clusterId = '' } = process.machine.status(0)
    clusters.set(clusterId, [...(clusters.get(clusterId) ?? []), node])
  }
  return [...clusters.values()].map((nodes) => nodes.join(' ')).sort()
}

/** Where the fencing tokens are. */
function eraAt(world: World, node = 'a'): number {
  const { founded = 0, epoch = 0 } = world.process(node).machine.view ?? {}
  return founded + epoch
}

describe('a node whose disk is lost', () => {
  it.each([
    ['the view has its address', 'addr-a', ['b', 'c', 'd']],
    ['their peers have its new address', 'moved', ['a', 'b', 'c', 'd']],
  ])('is found by members that have restarted since, because %s', (_, address, peers) => {
    const world = grown(['a', 'b', 'c', 'd'])
    world.crash('a')
    runOn(world, 10_000)
    Object.assign(world.host('a'), { address, listed: address })
    for (const node of 'bcd') {
      world.crash(node)
      world.host(node).options = { votes: 1, genesis: [], peers }
      world.start(node)
    }
    runOn(world, 15_000)
    world.start('a', { disk: 'lost' })
    runOn(world, 10_000)
    expect(serving(world)).toEqual(['a b c d'])
  })

  it('joins the cluster that grew from it, instead of founding a second one', () => {
    const world = grown(['a', 'b', 'c'])
    world.crash('a')
    world.run(5000)
    world.start('a', { disk: 'lost' })
    runOn(world, 10_000)
    expect(serving(world)).toEqual(['a b c'])
  })

  it('joins the later voters when all first voters have lost theirs', () => {
    const first = { votes: 1, listenMs: LISTEN_MS }
    const later = { votes: 1, genesis: [] }
    const hosts = { a: first, b: first, c: first, d: later, e: later, f: later, g: later }
    const world = new World({ seed: 1, genesis: ['a', 'b', 'c'], hosts, votersMax: 7 })
    for (const node of 'abcdefg') world.start(node)
    world.run(15_000)
    for (const node of 'abc') world.crash(node)
    world.run(10_000)
    for (const node of 'abc') world.start(node, { disk: 'lost' })
    runOn(world, 10_000)
    expect(serving(world)).toEqual(['a b c d e f g'])
  })

  it('gives up the cluster that it founded while it was cut off, and joins the old one with higher fencing tokens', () => {
    const world = grown(['a', 'b', 'c'], true)
    world.crash('a')
    world.isolate('a')
    world.start('a', { disk: 'lost' })
    runOn(world, 10_000)
    expect(serving(world)).toEqual(['a', 'b c'])
    const second = eraAt(world)
    expect(second).toBeGreaterThan(eraAt(world, 'b') + 50)
    world.healAll()
    runOn(world, 10_000)
    expect(serving(world)).toEqual(['a b c'])
    const [first] = world.process('a').views
    expect((first?.founded ?? 0) + (first?.epoch ?? 0)).toBe(second + 1)
    expect(eraAt(world, 'b')).toBeGreaterThan(second + 1)
  })

  it('takes along everybody who joined its second cluster', () => {
    const world = grown(['a', 'b', 'c', 'd'], true)
    world.addHost('x', { votes: 1, genesis: ['a'], peers: ['a'] })
    world.crash('a')
    for (const left of ['a', 'x']) {
      for (const right of ['b', 'c', 'd']) world.cutBoth(left, right)
    }
    world.start('a', { disk: 'lost' })
    runOn(world, 2000)
    world.start('x')
    runOn(world, 10_000)
    expect(serving(world)).toEqual(['a x', 'b c d'])
    world.healAll()
    // `a` moves first, and hears `x` of its former cluster before it is admitted.
    world.host('a').options = { votes: 1, genesis: ['a'], peers: ['b'] }
    world.rule = (from, to, { kind }) =>
      from === 'a' && to !== 'x' && kind === 'join' ? 3000 : undefined
    runOn(world, 30_000)
    expect(world.host('a').sim.disk.record).not.toHaveProperty('formerEra')
    expect(serving(world)).toEqual(['a b c d x'])
  })
})

describe('nodes that were tried alone', () => {
  function triedAlone(): World {
    const alone = (node: string) => ({ votes: 1, genesis: [node], peers: [] })
    const hosts = { a: alone('a'), b: alone('b'), c: alone('c') }
    return started({ seed: 2, hosts, isUnchecked: true }, 2000)
  }

  it('refuse to start as peers of each other, and say what to do', () => {
    const world = triedAlone()
    expect(serving(world)).toEqual(['a', 'b', 'c'])
    for (const host of world.hosts.values()) {
      world.crash(host.node)
      host.options = { votes: 1 }
    }
    for (const node of ['a', 'b', 'c']) {
      const { ended, endedReason } = world.start(node)
      expect(ended).toBe('halted')
      expect(endedReason).toContain('start it with an empty data folder')
    }
    for (const node of ['a', 'b', 'c']) world.start(node, { disk: 'lost' })
    world.run(5000)
    expect(serving(world)).toEqual(['a b c'])
  })

  it('refuse to join another cluster with the folder of their own', () => {
    const world = triedAlone()
    world.crash('b')
    world.host('b').options = { votes: 1, genesis: ['a'], peers: ['a'] }
    expect(world.start('b').endedReason).toContain(
      'a cluster of b, which knows none of its peers a',
    )
    world.start('b', { disk: 'lost' })
    world.run(5000)
    expect(serving(world)).toEqual(['a b', 'c'])
  })

  it('stop when a larger cluster counts on them as peers', () => {
    const world = grown(['a', 'b'], true)
    world.addHost('x', { votes: 1, genesis: ['x'], peers: [] })
    world.start('x')
    world.run(2000)
    expect(serving(world)).toEqual(['a b', 'x'])
    world.crash('b')
    world.host('b').options = { votes: 1, genesis: ['a'], peers: ['a', 'x'] }
    world.start('b')
    world.run(5000)
    expect(world.process('x').endedReason).toContain('b belongs to another cluster called test')
    expect(serving(world)).toEqual(['a b'])
  })
})

describe('nodes that keep nothing', () => {
  const names = ['a', 'b', 'c']

  function withoutDisks(isUnchecked = false): World {
    const hosts = Object.fromEntries(names.map((node) => [node, { votes: 1, inMemory: true }]))
    return started({ seed: 3, genesis: names, hosts, isUnchecked }, 5000)
  }

  function restart(world: World, node: string): void {
    world.crash(node)
    world.start(node, { disk: 'lost' })
  }

  it.each([0, 300, 1000, 2000, 3000, 5000])(
    'serve again when they are restarted in turn, %i ms apart',
    (gapMs) => {
      // When all forget at once, epochs begin again; only the tokens must not.
      const world = withoutDisks(gapMs === 0)
      const before = eraAt(world)
      for (const node of names) {
        restart(world, node)
        runOn(world, gapMs)
      }
      runOn(world, 25_000)
      expect(serving(world)).toEqual(['a b c'])
      expect(eraAt(world)).toBeGreaterThan(before)
    },
  )

  it('serve again when two of three are restarted and the third lives on', () => {
    const world = withoutDisks()
    restart(world, 'a')
    restart(world, 'c')
    runOn(world, 25_000)
    expect(serving(world)).toEqual(['a b c'])
  })

  it('serve again beside a node with a folder, with tokens from the time of day', () => {
    const forgets = { votes: 1, inMemory: true }
    const world = started(
      {
        seed: 3,
        genesis: names,
        hosts: { b: forgets, c: forgets },
        isUnchecked: true,
      },
      200_000,
    )
    for (const node of 'bc') restart(world, node)
    runOn(world, 25_000)
    expect(serving(world)).toEqual(['a b c'])
    expect(eraAt(world)).toBeGreaterThan(1600)
    expect(eraAt(world)).toBeLessThan(1800)
  })

  it.each([
    ['wait beside a node with its old folder that may only join', false, 'kept', []],
    ['wait beside such a node when its folder is new', false, 'lost', []],
    ['serve beside such a node when its record is in memory', true, 'kept', ['a b c']],
  ] as const)('%s', (_, inMemory, disk, clusters) => {
    const forgets = { votes: 1, inMemory: true }
    const world = started(
      {
        seed: 3,
        genesis: names,
        hosts: { b: forgets, c: forgets },
        isUnchecked: true,
      },
      5000,
    )
    world.crash('a')
    world.host('a').options = { votes: 1, genesis: ['b', 'c'], inMemory }
    world.start('a', { disk })
    restart(world, 'b')
    world.run(300)
    restart(world, 'c')
    runOn(world, 25_000)
    expect(serving(world)).toEqual(clusters)
  })

  it('wait for the last of them, which may remember more', () => {
    const world = withoutDisks()
    world.crash('b')
    restart(world, 'a')
    restart(world, 'c')
    runOn(world, 25_000)
    expect(serving(world)).toEqual([])
  })
})

describe('a founder that has listened for long enough', () => {
  it('founds the cluster as soon as the last first voter is there', () => {
    for (const alone of [4000, 5000, 6000]) {
      const hosts = { a: { votes: 1, listenMs: LISTEN_MS } }
      const world = new World({ seed: 4, genesis: ['a', 'b', 'c'], hosts })
      for (const node of ['a', 'b']) world.start(node)
      world.run(alone)
      world.start('c')
      world.run(200)
      expect(serving(world)).toEqual(['a b c'])
    }
  })

  it('waits until that voter has listened, too, because its clients may trust an earlier start', () => {
    const hosts = { c: { votes: 1, listenMs: LISTEN_MS } }
    const world = new World({ seed: 4, genesis: ['a', 'b', 'c'], hosts })
    for (const node of ['a', 'b']) world.start(node)
    world.run(4000)
    world.start('c')
    world.run(LISTEN_MS - 50)
    expect(serving(world)).toEqual([])
    world.run(400)
    expect(serving(world)).toEqual(['a b c'])
  })
})

describe('nodes with folders', () => {
  it.each(['tick', 'handed-over'] as const)(
    'have rising tokens after a restore of a backup from after %s',
    (kind) => {
      const world = grown(['a'], true)
      world.input('a', { kind })
      world.run(1000)
      const { disk } = world.host('a').sim
      const backup = disk.record
      const eras = [1, 2].map(() => {
        world.crash('a')
        disk.record = backup
        world.start('a')
        world.run(10_000)
        return eraAt(world)
      })
      expect(eras[1]).toBeGreaterThan(eras[0] ?? 0)
    },
  )

  it('refuse the folder of an earlier, larger cluster with the same names', () => {
    const world = grown(['a', 'b', 'c', 'd'], true)
    for (const node of 'abcd') world.crash(node)
    const living = [...'ab'].map((node) => world.start(node, { disk: 'lost' }))
    world.run(5000)
    const late = world.start('d')
    world.run(5000)
    expect(late.endedReason).toMatch(
      /of a, b, c, d, but .* runs on a, b. .* by mistake.* an empty data folder/,
    )
    expect(living.map((process) => world.mayTakeOver(process))).toEqual([true, true])
  })

  it('found no cluster from an old view when they may only join, and do when they may found', () => {
    const world = new World({
      seed: 4,
      genesis: ['a', 'b', 'c'],
      hosts: { x: { votes: 1 } },
      votersMax: 3,
    })
    for (const node of 'abcx') world.start(node)
    world.run(10_000)
    // `x` has no vote. Nobody can tell whether its view is the newest one.
    for (const node of 'abcx') world.crash(node)
    const startVoters = (genesisOf: (node: string) => string[]): void => {
      for (const node of 'abc') {
        world.crash(node)
        world.host(node).options = {
          votes: 1,
          genesis: genesisOf(node),
          peers: [...'abcx'],
          listenMs: LISTEN_MS,
        }
        world.start(node, { disk: 'lost' })
      }
      runOn(world, 25_000)
    }
    world.start('x')
    startVoters((self) => [...'abc'].filter((node) => node !== self))
    expect(serving(world)).toEqual([])
    startVoters(() => [...'abc'])
    expect(serving(world)).toEqual(['a b c x'])
  })

  it('do not found another cluster while one of their old disks is left', () => {
    const world = started({ seed: 4 }, 5000)
    for (const node of ['a', 'c']) {
      world.crash(node)
      world.start(node, { disk: 'lost' })
    }
    runOn(world, 25_000)
    expect(serving(world)).toEqual([])
  })
})

describe('a cluster that is founded anew', () => {
  const disk = { format: 1, cluster: 'test', node: 'a', storageId: 'disk' } as const

  function viewOf(founded: number): View {
    const world = started({ seed: 5 }, 2000)
    const { view } = world.process('a').machine
    if (view === undefined) throw new Error('there is no view')
    return { ...view, founded }
  }

  it('has tokens above the old ones and no further ahead of the time of day', () => {
    for (const [before, now] of [
      [200_000, 300_000],
      [300_000, 200_000],
    ] as const) {
      const view = viewOf(before)
      const result = foundAnew({ record: { ...disk, view }, clusterId: 'new', founded: now })
      if (result.kind === 'refused') throw new Error(result.reason)
      const { founded = 0, epoch = 0, replaces, voters } = result.record.view ?? {}
      expect(founded + epoch).toBe(Math.max(now, before + view.epoch + 1))
      expect(replaces).toEqual([view.clusterId])
      expect(voters).toEqual([{ node: 'a', storageId: 'disk', votes: 1, address: 'addr-a' }])
    }
  })

  it('needs a record of a cluster', () => {
    for (const record of [undefined, null, 7, {}, disk, { ...disk, format: 2 }]) {
      expect(foundAnew({ record, clusterId: 'new', founded: 0 }).kind).toBe('refused')
    }
  })
})
