import { createRandom } from '@holdfast/primitives'
import { describe, expect, test } from 'vitest'
import type { QueryMessage } from '../../src/protocol/query-messages.ts'
import { nameIndexedBy } from '../harness/directory-node.ts'
import {
  type Draw,
  drawFlag,
  drawList,
  drawMessage,
  drawRecord,
  type Fields,
} from '../harness/draws.ts'
import { World } from '../harness/world.ts'

const goodKey = '\u0004test\u0001r'

const drawUint: Draw = (random) => random.pick([0, 1, 2, 3, 4, 255, 1_000])
const drawMode: Draw = (random) => random.pick(['NL', 'CR', 'CW', 'PR', 'PW', 'EX'])
const drawQueue: Draw = (random) => random.pick(['granted', 'converting', 'waiting'])
const drawRange: Draw = (random) =>
  random.pick([
    { start: 0n, end: 9n },
    { start: 5n, end: 5n },
    { start: 9n, end: 0n },
  ])
const maybe =
  (draw: Draw): Draw =>
  (random) =>
    random.chance(1, 3) ? draw(random) : undefined

const named: Fields = { holder: drawUint, session: drawUint, lock: drawUint, queue: drawQueue }
const drawName = drawRecord({ ...named, mode: drawMode, forMs: drawUint })
const drawDetails = drawRecord({
  value: drawRecord({
    bytes: (random) => new Uint8Array(random.pick([0, 8, 1_024])),
    sequence: drawUint,
    valid: drawFlag,
  }),
  granted: drawUint,
  converting: drawUint,
  waiting: drawUint,
  resourcesBelow: drawUint,
  locksBelow: drawUint,
  blockedBy: drawList(drawName),
  moreBlockedBy: drawFlag,
  blocks: drawList(drawName),
  moreBlocks: drawFlag,
})
const drawLock = drawRecord({
  ...named,
  key: () => goodKey,
  granted: maybe(drawMode),
  wanted: maybe(drawMode),
  token: maybe((random) => random.pick([0n, 7n, (1n << 63n) - 1n])),
  range: maybe(drawRange),
  wantedRange: maybe(drawRange),
  owner: maybe((random) => 'x'.repeat(random.pick([1, 64]))),
  priority: (random) => random.pick([0, 128, 255]),
  persistent: maybe(drawFlag),
  kept: maybe(drawFlag),
  orphan: maybe(drawFlag),
  parent: maybe(drawUint),
  forMs: drawUint,
  position: maybe(drawUint),
  details: maybe(drawDetails),
})

const kinds: Readonly<Record<QueryMessage['kind'], Fields>> = {
  'query-ask': {
    ask: drawUint,
    filter: drawRecord({
      key: maybe(() => goodKey),
      below: maybe(drawFlag),
      holder: maybe(drawUint),
      session: maybe(drawUint),
      lock: maybe(drawUint),
      details: drawFlag,
    }),
    scan: maybe(drawUint),
    limit: drawUint,
  },
  'query-told': {
    ask: drawUint,
    locks: drawList(drawLock),
    scan: maybe(drawUint),
    gone: maybe(drawFlag),
    partial: maybe(drawFlag),
  },
  'purge-ask': { ask: drawUint, space: maybe(() => 'test') },
  'purge-told': { ask: drawUint, count: drawUint },
}

const name1 = nameIndexedBy(1, 3)

describe('well-formed messages that make no sense', () => {
  test.each(Array.from({ length: 20 }, (_, run) => run))(
    'never throw or change a lock: %s',
    (run) => {
      const random = createRandom(`query-nonsense-${run}`)
      const world = new World({ nodes: 3, limits: { queryLookMax: 20, scansMax: 4 } })
      const session = world.session(1)
      for (let count = 0; count < 30; count += 1) world.hold(session, `${name1}${count % 5}`, 'PR')
      const { engine } = world.node(1)
      const before = engine.describe()
      for (let count = 0; count < 400; count += 1) {
        const message = drawMessage(random, kinds)
        if (random.chance(1, 20)) world.query(session, { limit: 1 + random.below(10) })
        const input = { kind: 'received', from: 2 + random.below(2), epoch: 1, message } as const
        world.cluster.give(world.node(1), input)
      }
      world.cluster.pass(1_000)
      engine.checkInvariants()
      expect(engine.describe()).toBe(before)
      const pages = [...session.answers.values()].filter((answer) => answer.kind === 'report')
      expect(Math.max(0, ...pages.map(({ locks = [] }) => locks.length))).toBeLessThanOrEqual(10)
    },
  )

  test('of a node that was not asked are no answer', () => {
    const world = new World({ nodes: 3 })
    const session = world.session(1)
    const call = world.query(session)
    world.call(session, { kind: 'purge', call: 2 })
    // The own node has answered; node 2 is asked by question 2, and node 3 is quicker.
    const lies: readonly QueryMessage[] = [
      { kind: 'query-told', ask: 2, locks: [], gone: true },
      { kind: 'query-told', ask: 1, locks: [], gone: true },
      { kind: 'purge-told', ask: 1, count: 50 },
      { kind: 'purge-told', ask: 1, count: 50 },
    ]
    for (const message of lies.slice(0, 2)) {
      world.cluster.give(world.node(1), { kind: 'received', from: 3, epoch: 1, message })
    }
    expect(session.answers.get(call)).toBeUndefined()
    for (const message of lies.slice(2)) {
      world.cluster.give(world.node(1), { kind: 'received', from: 3, epoch: 1, message })
    }
    expect(session.answers.get(2)).toBeUndefined()
    world.settle()
    expect(session.answers.get(call)?.kind).toBe('report')
    expect(session.answers.get(2)).toMatchObject({ kind: 'purged', count: 50 })
  })

  test('that tell more than was asked for do not make a page longer', () => {
    const world = new World({ nodes: 2 })
    const session = world.session(1)
    const call = world.query(session, { limit: 2 })
    const facts = { queue: 'granted', granted: 'NL', priority: 128, forMs: 0 } as const
    const told = { key: goodKey, holder: 2, session: 1, lock: 1, ...facts }
    const message = { kind: 'query-told', ask: 2, locks: [told, told, told] }
    world.cluster.give(world.node(1), { kind: 'received', from: 2, epoch: 1, message })
    expect(session.answers.get(call)).toMatchObject({ kind: 'report', locks: { length: 2 } })
  })

  test('of another epoch count for nothing', () => {
    const world = new World({ nodes: 2 })
    const session = world.session(1)
    const call = world.query(session)
    const message = { kind: 'query-told', ask: 2, locks: [], gone: true }
    for (const epoch of [0, 2]) {
      world.cluster.give(world.node(1), { kind: 'received', from: 2, epoch, message })
    }
    world.settle()
    expect(session.answers.get(call)?.kind).toBe('report')
  })
})
