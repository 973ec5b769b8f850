/** Compact locks stay compact when their names move, and behave like full records. */
import { describe, expect, test } from 'vitest'
import { SizeWarning } from '../../src/services/size-warning.ts'
import { allBut } from '../harness/cluster.ts'
import { namesIndexed } from '../harness/directory-node.ts'
import { entryOf, replace, replay, routed } from '../harness/routes.ts'
import { outcomes, World } from '../harness/world.ts'

/** Without node 1 it goes to node 3. */
const name = namesIndexed('test', [[[2, 3], 3]]).next().value

/** The program has a compact lock at node 1. */
function start(options = {}, mode: 'EX' | 'NL' = 'EX') {
  const world = new World({ nodes: 3, ...options })
  const first = routed(world, 1)
  const entry = entryOf(world.hold(first, name, mode), { resource: { space: 'test', name } })
  function moveTo(node: number) {
    replace(world, first)
    const [lock] = replay(world, routed(world, node, 2), [entry])
    world.pass(1)
    return lock
  }
  function leave(...slow: `${number}>${number}`[]) {
    const view = world.propose({ leaving: [1] })
    world.installAll(view)
    world.cluster.settle(allBut(...slow))
    return view
  }
  return { world, first, entry, moveTo, leave }
}

type Stage = ReturnType<typeof start>

const stories: [string, boolean, (stage: Stage) => unknown][] = [
  ['its master stops', true, ({ world, leave }) => world.activateAll(leave())],
  [
    'the report comes before the handover',
    true,
    ({ world, moveTo, leave }) => {
      moveTo(2)
      world.activateAll(leave('1>3'))
    },
  ],
  [
    'the handover comes before the report',
    true,
    ({ world, moveTo, leave }) => {
      moveTo(2)
      world.activateAll(leave('2>3'))
    },
  ],
  [
    'its holder becomes the master',
    true,
    ({ world, moveTo, leave }) => {
      moveTo(3)
      world.activateAll(leave())
    },
  ],
  [
    'a reclaim meets the handover',
    true,
    ({ world, first, moveTo, leave }) => {
      replace(world, first)
      const view = leave()
      moveTo(2)
      world.activateAll(view)
    },
  ],
  [
    'the master of its process copy dies',
    false,
    ({ world, moveTo }) => {
      moveTo(2)
      world.kill(1)
    },
  ],
  [
    'a second view interrupts its failover',
    false,
    ({ world, moveTo }) => {
      world.halt(1)
      world.installAll(world.propose())
      moveTo(2)
      world.changeView({ knowsLastActive: false })
    },
  ],
]

describe.each([true, false])('with loneLocks: %s', (loneLocks) => {
  test.each(stories)(
    'a lock keeps form and token when %s; the value is valid: %s',
    (_, valid, play) => {
      const stage = start({ loneLocks })
      const { world, entry } = stage
      play(stage)
      world.pass(1)
      world.checkInvariants()
      const tables = world.running.map(({ engine }) => engine.describe()).join()
      expect([' compact: ', ' open: '].map((form) => tables.includes(form))).toEqual([
        loneLocks,
        !loneLocks,
      ])
      const other = world.session(2)
      expect(world.ask(other)).toMatchObject([{ token: entry.token }])
      expect(world.hold(other, name, 'NL', { useValue: true }).completions[0].value.valid).toBe(
        valid,
      )
    },
  )

  test.each([
    ['report', 2],
    ['reclaim', 2],
    ['reclaim', 3],
  ])('a final write counts if it comes before the %s of node %i', (kind, node) => {
    const { world, moveTo } = start({ loneLocks }, 'NL')
    if (kind === 'report') moveTo(node)
    const writer = world.hold(world.session(3), name, 'EX', { useValue: true })
    const bytes = Uint8Array.of(7)
    world.halt(1)
    world.unlock(writer, { value: bytes })
    const view = world.propose()
    world.installAll(view)
    world.cluster.settle(allBut('2>3'))
    if (kind === 'reclaim') {
      world.settle()
      moveTo(node)
    }
    world.activateAll(view)
    world.pass(1)
    world.checkInvariants()
    const reader = world.hold(world.session(2), name, 'NL', { useValue: true })
    expect(reader.completions[0].value).toMatchObject({ bytes, valid: false })
  })

  test('a handover without a report blocks nobody', () => {
    const { world, moveTo, leave } = start({ loneLocks })
    world.unlock(moveTo(2))
    world.activateAll(leave())
    world.pass(1)
    expect(world.node(3).engine.idle).toBe(true)
    world.hold(world.session(2), name, 'EX')
  })

  test('a new directory node learns of a transfer that is still in flight', () => {
    const { world, leave } = start({ loneLocks })
    world.activateAll(leave('1>3'))
    const next = world.propose({ leaving: [1], weights: { 3: 0 } })
    world.installAll(next)
    world.activateAll(next)
    const rival = world.request(world.session(2), name, 'EX', { noQueue: true })
    world.cluster.settle(allBut('1>3'))
    world.pass(100)
    expect(outcomes(rival)).toEqual(['denied'])
  })

  test('a directory node that takes its own name over again waits for the report', () => {
    const { world, moveTo } = start({ loneLocks })
    moveTo(2)
    world.kill(1)
    world.installAll(world.propose({ knowsLastActive: false }))
    world.settle()
    world.installAll(world.propose({ knowsLastActive: false }))
    const rival = world.request(world.session(3), name, 'EX')
    world.pass(1)
    expect(outcomes(rival)).toEqual([])
  })
})

test('a node warns of many locks once, and again after they have halved', () => {
  const warning = new SizeWarning()
  const loads = [
    [500_000, 0],
    [1, 100_000],
    [400_000, 0],
    [600_000, 0],
    [0, 0],
    [500_001, 0],
  ]
  const warned = loads.flatMap(([compact, full]) => warning.check(compact, full)?.locks ?? [])
  expect(warned).toEqual([100_001, 500_001])
})
