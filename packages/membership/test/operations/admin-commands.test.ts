import type { View } from '@holdfast/membership'
import { describe, expect, it } from 'vitest'
import { ADMIN_COMMANDS_MAX } from '../../src/model/limits.ts'
import { parseCommand, removeNode } from '../../src/rules/admin-commands.ts'
import {
  createLoneVoter,
  type LoneVoter,
  said,
  startLoneVoter,
  viewOf,
} from '../world/lone-voter.ts'
import { started, type World, type WorldOptions } from '../world/world.ts'

const running = (nodes: readonly string[], options: Partial<WorldOptions> = {}) =>
  started({ seed: 11, genesis: nodes, ...options })

/** What the process answered to its orders, in turn. */
function answers(world: World, node: string): readonly (string | undefined)[] {
  return world.process(node).ordered.map(({ fault }) => fault)
}

it('removes the vote of a node that is gone, whichever member is asked', () => {
  for (const asked of ['a', 'b', 'e']) {
    const world = running(['a', 'b', 'c', 'd', 'e'])
    world.crash('c')
    world.run(6000)
    expect(world.votersAt(asked)).toContain('c')
    world.input(asked, { kind: 'order', number: 1, order: 'remove c' })
    world.run(2000)
    expect(answers(world, asked)).toEqual([undefined])
    for (const node of ['a', 'b', 'e']) expect(world.votersAt(node)).toEqual(['a', 'b', 'd'])
  }
})

it('keeps a vote for as long as the quorum needs it', () => {
  const world = running(['a', 'b', 'c', 'd', 'w'], { hosts: { w: { joinAs: 'witness' } } })
  for (const node of ['c', 'd']) world.crash(node)
  world.run(6000)
  world.input('a', { kind: 'order', number: 1, order: 'remove w' })
  world.run(3000)
  expect(world.votersAt('a')).toEqual(['a', 'b', 'c', 'd', 'w'])
  expect(world.serves('a')).toBe(true)
  world.start('c')
  expect(world.runUntil(() => !world.votersAt('a').includes('w'), 10_000)).toBeDefined()
})

it('sends an order to the leader at once', () => {
  const voter = createLoneVoter()
  const ballot = { round: 9, node: 'c' }
  const beat = { kind: 'heartbeat', sequence: 1, active: 5, suspects: [], lateness: 0 }
  voter.hear('c', { ...beat, leading: ballot })
  voter.machine.handle({ kind: 'order', number: 1, order: 'voters 3' }, voter.now)
  expect(said(voter.machine.drain())).toEqual([['c', { kind: 'orders', orders: ['voters 3'] }]])
  const view = viewOf(6, { votersMax: 3 })
  voter.hear('c', { kind: 'view', view, active: 6 })
  expect(said(voter.pass(1000)).filter(([, body]) => 'orders' in body)).toEqual([])
})

describe('an order changes', () => {
  const carriedOut = (text: string, view: View): View => {
    const order = parseCommand(text)
    if (typeof order === 'string') throw new Error(order)
    return order.execute(view)
  }

  it('nothing more while the voters that it needs have no votes yet', () => {
    const view = viewOf(5, { votersMax: 3, tieBreaker: 'c' })
    for (const text of ['voters 3', 'tie-breaker c']) expect(carriedOut(text, view)).toBe(view)
  })

  it('the tie breaker only when it is about that node', () => {
    const view = viewOf(5, { tieBreaker: 'c' })
    const left = ['remove b', 'remove c'].map((text) => carriedOut(text, view).tieBreaker)
    expect(left).toEqual(['c', undefined])
  })

  it('the view once, although the node that it names has to wait for its vote', () => {
    const world = running(['a', 'b', 'c'], { hosts: { d: { votes: 1 } } })
    world.start('d')
    world.run(1000)
    world.input('a', { kind: 'order', number: 1, order: 'tie-breaker d' })
    world.run(6000)
    expect(answers(world, 'a')).toEqual([undefined])
    const ordered = reasonsAt(world, 'a').filter((reason) => reason.includes('ordered'))
    expect(ordered).toHaveLength(1)
  })
})

it('forgets the tie breaker with the order that removes it, and with no other', () => {
  const world = running(['a', 'b', 'c', 'd', 'e'], { tieBreaker: 'c', votersMax: 3 })
  const tieBreaker = (): string | undefined => world.process('a').machine.view?.tieBreaker
  for (const [gone, left] of [
    ['b', 'c'],
    ['c', undefined],
  ] as const) {
    world.crash(gone)
    world.run(8000)
    // A member that stood by has its vote.
    expect(world.votersAt('a')).not.toContain(gone)
    expect(order(world, 'a', `remove ${gone}`)).toBeUndefined()
    expect(tieBreaker()).toBe(left)
  }
})

it('refuses an order that the cluster does not allow, and says what to do', () => {
  const world = running(['a', 'b', 'c'], { hosts: { x: { votes: 0 } } })
  world.start('x')
  world.run(1000)
  const orders = [
    'remove c',
    'remove x',
    'remove zoe',
    'remove a b',
    'dissolve',
    'remove constructor',
  ]
  orders.forEach((order, number) => void world.input('a', { kind: 'order', number, order }))
  expect(answers(world, 'a')).toEqual([
    'c is a member of the cluster: stop it first',
    'x is a member of the cluster: stop it first',
    'the cluster knows no node zoe',
    '"remove a b" is not right: write "remove NODE"',
    'this node knows no admin command "dissolve", only "timing default|fast|wan [FIELD=VALUE]...", "remove NODE", ' +
      '"voters COUNT", "drain NODE", "resume NODE", "tie-breaker NODE|none"',
    'the cluster knows no node constructor',
  ])
  expect(world.votersAt('b')).toEqual(['a', 'b', 'c'])
})

it('refuses an order at a node that hears no quorum', () => {
  const world = running(['a', 'b', 'c'])
  world.crash('b')
  world.crash('c')
  world.run(6000)
  world.input('a', { kind: 'order', number: 1, order: 'remove c' })
  expect(answers(world, 'a')[0]).toContain('hears no quorum')
})

it('refuses an order at a node that is no member, or that has too many already', () => {
  const answersOf = (voter: LoneVoter): readonly unknown[] => {
    for (let number = 0; number <= ADMIN_COMMANDS_MAX; number += 1) {
      voter.machine.handle({ kind: 'order', number, order: 'voters 3' }, voter.now)
    }
    return voter.machine.drain().filter(({ kind }) => kind === 'ordered')
  }
  const fault = '16 orders already wait at this node'
  expect(answersOf(createLoneVoter())).toEqual([
    { kind: 'ordered', number: ADMIN_COMMANDS_MAX, fault },
  ])
  const outside = 'this node is no member of the cluster now: ask another one'
  expect(answersOf(startLoneVoter(undefined))[0]).toMatchObject({ fault: outside })
})

/** Gives `node` the order, and waits until it has ended; returns what was wrong with it, if anything was. */
function order(world: World, node: string, text: string): string | undefined {
  const { ordered } = world.process(node)
  const count = ordered.length
  world.input(node, { kind: 'order', number: count, order: text })
  expect(world.runUntil(() => ordered.length > count, 20_000)).toBeDefined()
  return ordered[count]?.fault
}

const reasonsAt = (world: World, node: string): readonly string[] =>
  world.process(node).views.map(({ reason }) => reason)

const SEVEN = ['a', 'b', 'c', 'd', 'e', 'f', 'g']

describe('an order to change how many nodes vote', () => {
  it('gives votes to members that stood by, and takes votes back', () => {
    const world = running(SEVEN)
    expect(world.votersAt('g')).toEqual(['a', 'b', 'c', 'd', 'e'])
    expect(order(world, 'g', 'voters 7')).toBeUndefined()
    world.run(1000)
    expect(world.votersAt('g')).toEqual(SEVEN)
    expect(order(world, 'c', 'voters 3')).toBeUndefined()
    expect(world.votersAt('c')).toHaveLength(3)
    expect(reasonsAt(world, 'c').slice(-2)).toEqual(['ordered: voters 3', 'voters changed'])
    world.run(5000)
    for (const node of SEVEN) expect(world.serves(node)).toBe(true)
  })

  it('drops the voters that are gone first', () => {
    const world = running(['a', 'b', 'c', 'd', 'e'])
    for (const node of ['a', 'c']) world.crash(node)
    world.run(8000)
    expect(order(world, 'b', 'voters 3')).toBeUndefined()
    expect(world.votersAt('b')).toEqual(['b', 'd', 'e'])
  })

  it('outlives a restart of all nodes, which were given another number', () => {
    const world = running(['a', 'b', 'c', 'd', 'e'], { votersMax: 3 })
    expect(order(world, 'a', 'voters 5')).toBeUndefined()
    world.run(1000)
    for (const node of ['a', 'b', 'c', 'd', 'e']) {
      world.crash(node)
      world.run(300)
      world.start(node)
    }
    world.run(10_000)
    expect(world.votersAt('a')).toEqual(['a', 'b', 'c', 'd', 'e'])
  })

  it.each([
    ['voters', '"voters" is not right: write "voters COUNT"'],
    ['voters many', '"voters many" is not right: write "voters COUNT"'],
    ['voters 3x', '"voters 3x" is not right: write "voters COUNT"'],
    ['voters 3 4', '"voters 3 4" is not right: write "voters COUNT"'],
    ['voters x3', '"voters x3" is not right: write "voters COUNT"'],
    ['  voters   32 ', undefined],
    ['voters 0', 'a cluster has 1 to 32 voters, not 0'],
    ['voters 33', 'a cluster has 1 to 32 voters, not 33'],
  ])('that says "%s" is answered rightly', (text, fault) => {
    expect(order(running(['a']), 'a', text)).toBe(fault)
  })
})

describe('an order to drain a member', () => {
  const drained = (world: World): readonly string[] =>
    (world.process('a').machine.view?.members ?? [])
      .filter((member) => member.drained === true)
      .map(({ node }) => node)

  it('leaves it its vote, and holds until it is resumed or starts again', () => {
    const world = running(['a', 'b', 'c'])
    expect(order(world, 'a', 'drain c')).toBeUndefined()
    expect(drained(world)).toEqual(['c'])
    expect(order(world, 'a', 'resume c')).toBeUndefined()
    expect(drained(world)).toEqual([])
    expect(order(world, 'a', 'drain c')).toBeUndefined()
    world.crash('c')
    world.run(6000)
    world.start('c')
    world.run(2000)
    expect(drained(world)).toEqual([])
    expect(world.votersAt('c')).toEqual(['a', 'b', 'c'])
    expect(world.serves('c')).toBe(true)
  })

  it('leaves one member that takes work, also when all are to be drained at once', () => {
    const world = running(['a', 'b'])
    for (const node of ['a', 'b']) {
      world.input(node, { kind: 'order', number: 1, order: `drain ${node}` })
    }
    world.run(3000)
    expect(drained(world)).toEqual(['a'])
    expect(answers(world, 'b')).toEqual([
      'no other member would take the work of b: start one first',
    ])
  })

  it('is refused when it names no member, or the last one that takes work', () => {
    const world = running(['a', 'b', 'c'])
    expect(order(world, 'a', 'drain')).toBe('"drain" is not right: write "drain NODE"')
    expect(order(world, 'a', 'drain b c')).toBe('"drain b c" is not right: write "drain NODE"')
    expect(order(world, 'a', 'resume b c')).toBe('"resume b c" is not right: write "resume NODE"')
    for (const text of ['drain zoe', 'resume zoe']) {
      expect(order(world, 'a', text)).toBe('zoe is no member of the cluster')
    }
    expect(order(world, 'a', 'drain b')).toBeUndefined()
    world.input('c', { kind: 'leave' })
    world.run(1000)
    expect(order(world, 'a', 'drain a')).toBe(
      'no other member would take the work of a: start one first',
    )
  })
})

describe('an order to change the tie breaker', () => {
  it('lets the node that it names go on alone, and stops the one before', () => {
    const world = running(['a', 'b'], { tieBreaker: 'a' })
    expect(order(world, 'a', 'tie-breaker b')).toBeUndefined()
    world.run(5000)
    world.cutBoth('a', 'b')
    world.run(10_000)
    expect(world.serves('b')).toBe(true)
    expect(world.mayContinue(world.process('a'))).toBe(false)
  })

  it('gives that node a vote if it has none', () => {
    const world = running(SEVEN)
    expect(order(world, 'a', 'tie-breaker g')).toBeUndefined()
    expect(world.votersAt('a')).toEqual(['a', 'b', 'c', 'd', 'g'])
    expect(reasonsAt(world, 'a').slice(-2)).toEqual([
      'ordered: tie-breaker g; voters changed',
      'voters changed',
    ])
  })

  it('leaves a choice that a restart does not undo, until the node is removed', () => {
    const world = running(['a', 'b', 'c'], { tieBreaker: 'c' })
    world.crash('c')
    world.run(8000)
    const tieBreaker = (): string | undefined => world.process('a').machine.view?.tieBreaker
    expect(tieBreaker()).toBe('c')
    expect(order(world, 'a', 'remove c')).toBeUndefined()
    expect(tieBreaker()).toBeUndefined()
    expect(order(world, 'b', 'tie-breaker b')).toBeUndefined()
    expect(order(world, 'b', 'tie-breaker none')).toBeUndefined()
    expect(tieBreaker()).toBeUndefined()
  })

  it('may name a witness', () => {
    const world = running(['a', 'b', 'w'], { hosts: { w: { joinAs: 'witness' } } })
    expect(order(world, 'a', 'tie-breaker w')).toBeUndefined()
    expect(world.process('a').machine.view?.tieBreaker).toBe('w')
  })

  it('is refused when no tie can go to that node', () => {
    const world = running(['a', 'b'], { hosts: { x: { votes: 0 } } })
    world.start('x')
    world.run(1000)
    expect(order(world, 'a', 'tie-breaker x')).toBe(
      'x was started without a vote, so no tie can go to it: name another node',
    )
    expect(order(world, 'a', 'tie-breaker zoe')).toBe(
      'zoe is no member of the cluster: start it first, or name another node',
    )
    for (const text of ['tie-breaker', 'tie-breaker a b']) {
      expect(order(world, 'a', text)).toBe(`"${text}" is not right: write "tie-breaker NODE|none"`)
    }
  })
})

it('a tie breaker can be removed although the cluster has forgotten its name', () => {
  expect(removeNode(['w'])?.usageErrorIn?.(viewOf(5, { tieBreaker: 'w' }))).toBeUndefined()
})
