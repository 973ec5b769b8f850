/** Lockspaces on several nodes, where more than one result is right. The other cases are scenarios. */
import { describe, expect, test } from 'vitest'
import type { EngineEvent } from '../src/model/messages.ts'
import { lastOutcome, World } from './harness/world.ts'
import { internalLocks, leave, masteredBy3, open, openAt, settleUpTo } from './spaces/calls.ts'

const small = { valueBytes: 16, deadlockMs: 0, mastering: 'hash' } as const
const EXISTING = /^opened$|^nobody has this lockspace open$/

/** Messages of different nodes arrive in an order that the seed chooses. */
function testInOrders(title: string, nodes: number, body: (world: World) => void): void {
  test(title, () => {
    for (let seed = 0; seed < 40; seed += 1) body(new World({ nodes, seed }))
  })
}

describe('two nodes create it at once', () => {
  testInOrders('one creates, the other joins it', 3, (world) => {
    const calls = [openAt(world, 1, { attributes: small }), openAt(world, 2), openAt(world, 3)]
    world.settle()
    const opened = calls.flatMap((call) => call().attributes ?? [])
    expect(new Set(opened.map((attributes) => JSON.stringify(attributes))).size).toBe(1)
    const isSmall = opened[0]?.valueBytes === 16
    expect(calls.map((call) => call().said)).toEqual([
      isSmall ? 'opened' : expect.stringContaining('open with other attributes'),
      'opened',
      'opened',
    ])
    expect(internalLocks(world)).toHaveLength(opened.length)
  })

  testInOrders('and both want it new: one is refused', 3, (world) => {
    const calls = [1, 2].map((id) => openAt(world, id, { create: 'new' }))
    world.settle()
    const said = calls.map((call) => call().said).sort()
    expect(said).toEqual(['opened', expect.stringContaining('it was to be new')])
    expect(internalLocks(world)).toHaveLength(1)
  })

  testInOrders('some want an existing one: they come in behind, or are refused', 5, (world) => {
    const calls = [1, 2, 3, 4].map((id) => openAt(world, id, { create: 'existing' }))
    const creator = openAt(world, 5, { attributes: small })
    world.settle()
    expect(creator()).toEqual({ said: 'opened', attributes: small })
    for (const call of calls) expect(call().said).toMatch(EXISTING)
  })
})

testInOrders('the last node leaves while two others open it', 3, (world) => {
  const last = world.session(1)
  open(world, last, { attributes: small })
  world.settle()
  const left = leave(world, last, 'unused')
  const existing = openAt(world, 2, { create: 'existing' })
  const other = openAt(world, 3, { attributes: { valueBytes: 32 } })
  world.settle()
  expect(left().said).toBe('left')
  expect(existing().said).toMatch(EXISTING)
  expect(other().said).toMatch(/^opened$|valueBytes is 16, not 32$/)
  const found = existing().attributes?.valueBytes
  expect([undefined, 16, 32]).toContain(found)
  if (found !== undefined && other().said === 'opened') expect(found).toBe(32)
})

describe.each([1, 2])('its only node is lost, and a new session at node %i asks first', (node) => {
  testInOrders('the session that has moved keeps its attributes', 3, (world) => {
    openAt(world, 3, { attributes: small })
    world.settle()
    world.halt(3, { mute: true })
    const view = world.propose()
    world.installAll(view)
    const newcomers = [openAt(world, node), openAt(world, node, { create: 'existing' })]
    world.settle()
    const moved = openAt(world, 2, { attributes: small, again: true })
    world.settle()
    world.activateAll(view)
    world.settle()
    for (const call of [moved, ...newcomers])
      expect(call()).toEqual({ said: 'opened', attributes: small })
  })
})

describe('node 1 creates it, and node 3 is the master', () => {
  test.each(['granted', 'convert'])('the creator dies with %s in flight', (kind) => {
    const world = masteredBy3(3)
    const created = openAt(world, 1, { attributes: { valueBytes: 77 } })
    settleUpTo(world, kind)
    const at2 = openAt(world, 2, { attributes: small })
    const [at3, existing] = [openAt(world, 3), openAt(world, 3, { create: 'existing' })]
    settleUpTo(world, kind)
    expect(internalLocks(world)).toEqual(['3: 1 EX', '3: 3 PR', '3: 2 PR'])
    world.halt(1, { mute: true })
    expect(created().said).toBe(kind === 'granted' ? undefined : 'opened')
    world.changeView()
    expect(at3().said).toBe('opened')
    expect(existing().said).toMatch(EXISTING)
    const isSmall = at3().attributes?.valueBytes === 16
    if (isSmall) expect(at2()).toEqual({ said: 'opened', attributes: small })
    else expect(at2().said).toContain('valueBytes is 1024, not 16')
  })

  test('both die: the waiting node creates it', () => {
    const world = masteredBy3(4)
    openAt(world, 1, { attributes: { valueBytes: 77 } })
    settleUpTo(world, 'convert')
    const call = openAt(world, 2, { attributes: small })
    settleUpTo(world, 'convert')
    expect(internalLocks(world)).toEqual(['3: 1 EX', '3: 2 PR'])
    for (const id of [1, 3]) world.halt(id, { mute: true })
    world.changeView()
    expect(call()).toEqual({ said: 'opened', attributes: small })
  })

  test('the master dies: the attributes in the down-conversion of the creator count', () => {
    const world = masteredBy3(4)
    const created = openAt(world, 1, { attributes: small })
    settleUpTo(world, 'convert')
    const call = openAt(world, 2)
    settleUpTo(world, 'convert')
    world.kill(3)
    expect(created().said).toBe('opened')
    expect(call()).toEqual({ said: 'opened', attributes: small })
  })
})

test('a discarded tree goes from the bottom, and persistent locks leave no orphan', () => {
  const lost: number[] = []
  const world = new World({
    nodes: 2,
    onEvent: (_process, _session, event) => event.kind === 'lost' && lost.push(event.lock),
  })
  const session = world.session(1)
  open(world, session)
  const root = world.hold(session, 'n', 'PR', { persistent: true })
  const parent = world.hold(session, 'n', 'PR', { parent: root })
  world.hold(session, 'n', 'EX', { parent, persistent: true })
  leave(world, session, 'discard')
  world.settle()
  expect(lost).toEqual([3, 2, 1])
  const adopted = world.adopt(world.session(2), 'n', 'PR')
  world.settle()
  expect(lastOutcome(adopted)).toBe('not-found')
})

test('no session can name the lockspace of the lockspaces', () => {
  const world = new World()
  openAt(world, 1)
  expect(lastOutcome(world.request(world.session(1), 'test', 'EX', { space: '' }))).toBe('refused')
  expect(openAt(world, 1, { space: '' })().said).toContain('named by 1 to 255 bytes')
})

test.each([
  ['said goodbye', [], ['stopped', 'resumed']],
  ['died before it said goodbye', [3], ['stopped', 'lost', 'resumed']],
])('a file system hears of a node that handed over and %s', (_end, evicted, phases) => {
  const heard: EngineEvent[] = []
  const world = new World({ nodes: 3, onEvent: (_process, _session, event) => heard.push(event) })
  openAt(world, 1, { lifecycle: true })
  world.changeView({ leaving: [3] })
  heard.length = 0
  world.halt(3)
  world.changeView({ evicted })
  expect(heard).toMatchObject(phases.map((phase) => ({ phase, epoch: 3, lost: evicted })))
})

test('a second `open` of the engine in one view reports no second end of the recovery', () => {
  const world = new World()
  openAt(world, 1, { lifecycle: true })
  world.changeView()
  const { engine } = world.node(1)
  engine.open(world.cluster.now)
  expect(engine.drain()).toEqual([])
})
