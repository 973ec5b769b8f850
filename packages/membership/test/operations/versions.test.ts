import { createMembership, parseMessage } from '@holdfast/membership'
import type { DurableRecord, MembershipMessage } from '@holdfast/membership/internal'
import { createRandom } from '@holdfast/primitives'
import { describe, expect, it } from 'vitest'
import { inSharedProtocol } from '../../src/rules/protocol.ts'
import type { Process } from '../world/host.ts'
import { createLoneVoter, viewOf } from '../world/lone-voter.ts'
import { settled } from '../world/store-world.ts'
import { World } from '../world/world.ts'

const NAMES = ['a', 'b', 'c']
const OF_040 = { oldest: 2, newest: 3 }
/** Three releases to come. */
const OLD = { oldest: 4, newest: 4 }
const NEW = { oldest: 4, newest: 5 }
const NEXT = { oldest: 5, newest: 6 }

function running(protocols = OLD): World {
  const world = new World({ seed: 5, genesis: NAMES })
  for (const node of NAMES) world.start(node, { protocols })
  world.run(8000)
  return world
}

const protocolOf = (process: Process): number | undefined => process.machine.view?.protocol

/** Stops a node and starts it with another release; returns when it serves again, or has ended. */
function replace(world: World, node: string, protocols?: typeof OLD): Process {
  world.crash(node)
  world.run(5000)
  const process = world.start(node, { protocols })
  world.runUntil(() => process.ended !== undefined || world.mayTakeOver(process), 20_000)
  return process
}

describe('the version of a view', () => {
  const [a, b] = viewOf(5).members
  if (a === undefined || b === undefined) throw new Error('the view has members')
  const members = [a, b].map((seat) => ({ ...seat, speaks: 5 }))
  const voters = viewOf(5).voters.slice(0, 2)
  const witness = { node: 'w', storageId: 'disk-w', votes: 1, address: '' }

  it.each([
    ['rises to the newest that all members speak', { members, voters }, 5],
    ['stays while one of them speaks only this one', { members: [...members, a], voters }, 4],
    ['stays while a voter is away that was a member', { members, voters: viewOf(5).voters }, 4],
    ['does not wait for a witness', { members, voters: [...voters, witness] }, 5],
    ['stays while there are no members', { members: [], voters: [] }, 4],
  ])('%s', (_, change, protocol) => {
    const reasons: string[] = []
    expect(inSharedProtocol(viewOf(5, { protocol: 4, ...change }), reasons).protocol).toBe(protocol)
    expect(reasons).toEqual(protocol === 4 ? [] : ['protocol 5'])
  })
})

describe('the version of the protocol', () => {
  it('rises by itself when all members speak a newer one, and not before', () => {
    const world = running()
    for (const node of NAMES) {
      expect(protocolOf(world.process('a'))).toBe(4)
      expect(replace(world, node, NEW).ended).toBeUndefined()
    }
    world.run(1000)
    expect(NAMES.map((node) => protocolOf(world.process(node)))).toEqual([5, 5, 5])
    const old = replace(world, 'b', OLD)
    expect(old.endedReason).toBe(
      'the cluster speaks version 5 of the protocol, and this release only up to 4: ' +
        'install the release that the other nodes run',
    )
  })

  it('stays while a node that may come back as it was is away', () => {
    const world = running()
    for (const node of ['a', 'b']) replace(world, node, NEW)
    world.crash('c')
    world.run(10_000)
    expect(protocolOf(world.process('a'))).toBe(4)
    expect(replace(world, 'c', OLD).ended).toBeUndefined()
  })

  it('stops a node that meets members of 0.4.0, before they admit it', () => {
    const world = running(OF_040)
    const process = replace(world, 'c')
    expect(process.endedReason).toMatch(/^[ab] runs Holdfast 0.4.0 or earlier.* to 0.5.0 first$/)
    expect(world.process('a').machine.view.members).toHaveLength(2)
  })

  it('lets no node of 0.4.0 join, and tells it why', () => {
    const world = running()
    expect(replace(world, 'c', OF_040).endedReason).toMatch(/^the cluster speaks version 4/)
    const reasons: string[] = []
    world.rule = (_from, _to, message) => {
      if (message.kind === 'join') Object.assign(message, { speaks: 3 })
      if (message.kind === 'join-answer') reasons.push(message.reason)
      return undefined
    }
    replace(world, 'c')
    expect(reasons).toContainEqual(expect.stringMatching(/^c runs Holdfast 0.4.0 or earlier/))
    expect(world.process('a').machine.view.members).toHaveLength(2)
    expect(['a', 'b'].map((node) => world.mayTakeOver(world.process(node)))).toEqual([true, true])
  })

  it('stops a node whose cluster still keeps the version of 0.4.0 for an absent voter', () => {
    const names = [...'abcde']
    const world = new World({ seed: 5, genesis: names })
    for (const node of names) world.start(node, { protocols: OF_040 })
    world.run(8000)
    world.crash('e')
    for (const node of 'abcd') replace(world, node, { oldest: 2, newest: 4 })
    expect(replace(world, 'd').endedReason).toMatch(/only from 4 on: .* each voter that is away$/)
    world.run(8000)
    expect(world.mayTakeOver(world.process('a'))).toBe(true)
  })

  it.each([[NAMES], [['a', 'b']]])(
    'rises when a stopped cluster starts with a release two steps ahead: %j',
    (names) => {
      const world = running()
      for (const node of NAMES) world.crash(node)
      const processes = names.map((node) => world.start(node, { protocols: NEXT }))
      world.run(20_000)
      expect(processes.map((process) => world.mayTakeOver(process))).toEqual(names.map(() => true))
      for (const process of processes) expect(protocolOf(process)).toBeGreaterThanOrEqual(5)
    },
  )

  it('is judged only by members that are heard', () => {
    const world = running()
    for (const node of NAMES) world.crash(node)
    const process = world.start('c', { protocols: NEXT })
    world.run(10_000)
    expect(process.ended).toBeUndefined()
    for (const node of ['a', 'b']) world.start(node, { protocols: OLD })
    world.run(10_000)
    expect(process.ended).toBe('halted')
  })
})

it('a process that is evicted by a view of a newer version is told the eviction alone', () => {
  const view = viewOf(6, { members: [], protocol: 4 })
  const orders = createLoneVoter().hear('a', { kind: 'view', view, active: 5 })
  const kinds = orders.map((order) => (order as { kind: string }).kind)
  expect(kinds.filter((kind) => ['evicted', 'halted'].includes(kind))).toEqual(['evicted'])
})

/** What the release after this one might send: more fields everywhere, and a kind of its own. */
function fromNextRelease(message: MembershipMessage): unknown {
  const more = (value: unknown): unknown => {
    if (Array.isArray(value)) return value.map(more)
    if (typeof value !== 'object' || value === null) return value
    const fields = Object.entries(value).map(([name, field]) => [name, more(field)])
    return { ...Object.fromEntries(fields), later: { much: 'later' } }
  }
  return more(message)
}

describe('a message of another release', () => {
  it('is understood in spite of the fields that are new, and a view keeps them', () => {
    const world = running()
    const seen = new Set<string>()
    world.rule = (_from, _to, message) => {
      const { kind } = message
      const read = parseMessage(fromNextRelease(message))
      expect(read?.kind).toBe(kind)
      if (!('view' in message)) expect(read).toMatchObject(message)
      else expect(read).toHaveProperty('view.members.0.later')
      seen.add(kind)
      return undefined
    }
    world.crash('c')
    world.run(5000)
    world.start('c')
    world.run(5000)
    expect([...seen]).toEqual(expect.arrayContaining(['heartbeat', 'join', 'propose', 'commit']))
  })

  it('of an unknown kind is told once, and changes nothing', () => {
    const world = running()
    const a = world.process('a')
    const from = { node: 'b', incarnation: world.process('b').incarnation }
    const before = a.machine.view
    for (let time = 0; time < 5; time += 1) {
      world.input('a', { kind: 'received', from, message: { kind: 'from-the-future' } })
      expect(a.machine.view).toBe(before)
      world.run(500)
    }
    const told = a.facts.filter(({ fact }) => fact.kind === 'rejected')
    expect(told).toHaveLength(1)
  })
})

it('the record of another release is read, and its views stay whole', () => {
  const world = running({ oldest: 2, newest: 3 })
  const record = world.host('a').sim.disk.record as DurableRecord
  const random = createRandom('later')
  const machine = createMembership({
    cluster: 'test',
    self: { node: 'a', incarnation: random.hex16(), address: 'x', votes: 1 },
    genesis: [],
    seeds: [],
    random,
    record: { ...record, later: 1, view: { ...record?.view, later: 2 } },
  })
  machine.handle({ kind: 'tick' }, 0)
  expect(machine.drain().map(({ kind }) => kind)).not.toContain('halted')
  expect(machine.status(0).epoch).toBe(record?.view?.epoch)
})

describe('on a store with a member of 0.4.0', () => {
  it('a node stops when it sees that member write', () => {
    const world = settled('ab', { protocols: OF_040 })
    world.isCut = (from, to) => from === 'c' || to === 'c'
    world.start('c')
    world.run(20_000)
    expect(world.at('c').outputs).toContainEqual({
      kind: 'halted',
      reason: expect.stringMatching(/^a member runs Holdfast 0.4.0 or earlier/),
    })
  })

  it.each([false, true])(
    'a node takes over once all are dead; exclusiveName: %s',
    (exclusiveName) => {
      const world = settled('ab', { protocols: OF_040 })
      for (const node of 'ab') world.crash(node)
      world.start('a', { store: { exclusiveName } })
      world.secondsUntil('a')
      expect(world.record.view).toMatchObject({ protocol: 5, members: [{ node: 'a' }] })
    },
  )
})
