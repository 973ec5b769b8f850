/** A session that continues another one: what it gets, who else gets nothing, and what a change of view does to it. */
import { describe, expect, test } from 'vitest'
import { allBut } from './harness/cluster.ts'
import { read, TICKET, ticketed } from './harness/tickets.ts'
import { bytesOf, type Held, lastOutcome, outcomes, type Session, World } from './harness/world.ts'

/** The locks that a session continues with, as `number mode`. */
function inherited({ inherited: locks }: Session): readonly string[] {
  return [...locks.values()].map(({ lock, mode }) => `${lock} ${mode}`)
}

function continueIn(world: World, heir: Session, former: Session): unknown {
  const call = world.continue(heir, former, TICKET)
  world.settle()
  return heir.answers.get(call)
}

describe.each([
  ['on the same node', 1, 1],
  ['on another node, which masters nothing', 1, 2],
  ['with locks that a third node masters', 2, 1],
])('%s', (_where, from, to) => {
  function play(): { world: World; former: Session; lock: Held; waiter: Held; heir: Session } {
    const world = new World({ nodes: 3 })
    const other = world.session(3)
    const used = from === 2 ? world.request(other, 'a', 'NL') : undefined
    world.settle()
    const former = ticketed(world, from)
    const lock = world.hold(former, 'a', 'EX', { owner: 'job 7' })
    const waiter = world.request(other, 'a', 'PR')
    world.settle()
    expect([used === undefined, lastOutcome(lock)]).toEqual([from !== 2, 'granted'])
    return { world, former, lock, waiter, heir: world.session(to) }
  }

  test('the lock keeps mode, token, owner and number, and nobody comes between', () => {
    const { world, former, lock, waiter, heir } = play()
    const [granted] = lock.completions
    expect(continueIn(world, heir, former)).toMatchObject({ kind: 'continued', isKnown: true })
    expect(heir.inherited.get(lock.number)).toMatchObject({ mode: 'EX', token: granted?.token })
    const reports = world.ask(heir, { filter: { resource: { space: 'test', name: 'a' } } })
    const holders = reports.filter(({ granted }) => granted === 'EX')
    expect(holders).toMatchObject([{ owner: 'job 7', session: String(heir.number) }])
    expect([former.closed, lastOutcome(waiter)]).toEqual([true, undefined])
    const unlock = { kind: 'unlock', call: 99, lock: lock.number } as const
    world.call(heir, unlock)
    world.settle()
    expect(lastOutcome(waiter)).toBe('granted')
  })

  test('a wrong ticket gets nothing, and the session goes on', () => {
    const { world, former, lock, heir } = play()
    const call = world.continue(heir, former, TICKET.replace('g', 'G'))
    world.settle()
    expect(heir.answers.get(call)).toMatchObject({ isKnown: false })
    world.unlock(lock)
    world.settle()
    expect([lastOutcome(lock), former.closed]).toEqual(['unlocked', false])
  })
})

test('a session that another one continues gets no lone lock', () => {
  const world = new World({ nodes: 2 })
  const former = ticketed(world, 1)
  world.unlock(world.hold(former, 'a', 'EX'))
  world.settle()
  world.continue(world.session(2), former, TICKET)
  world.cluster.settle((from) => from.id !== 1)
  const late = world.request(former, 'a', 'EX')
  expect([lastOutcome(late), former.process.engine.lockCount]).toEqual([undefined, 0])
})

test('what the former session waited for is withdrawn, and a conversion leaves what is held', () => {
  const world = new World({ nodes: 2 })
  const other = world.session(2)
  const reader = world.request(other, 'a', 'PR')
  world.request(other, 'b', 'EX')
  const former = ticketed(world, 1)
  const converting = world.request(former, 'a', 'PR')
  world.request(former, 'b', 'EX')
  world.settle()
  world.convert(converting, 'EX')
  world.settle()
  const heir = world.session(2)
  continueIn(world, heir, former)
  expect(inherited(heir)).toEqual(['1 PR'])
  world.unlock(reader)
  const next = world.request(other, 'a', 'PR')
  world.settle()
  expect(outcomes(next)).toEqual(['granted PR'])
})

test('a down-conversion on its way comes first, with the value that it writes', () => {
  const world = new World({ nodes: 3 })
  world.hold(world.session(3), 'a', 'NL')
  const former = ticketed(world, 1)
  const lock = world.hold(former, 'a', 'EX', { useValue: true })
  world.convert(lock, 'PR', { useValue: true, value: bytesOf('new') })
  const heir = world.session(2)
  world.continue(heir, former, TICKET)
  // The master hears of the conversion after everything else that can be delivered.
  world.cluster.settle(allBut('1>3'))
  expect(inherited(heir)).toEqual([])
  world.settle()
  expect(inherited(heir)).toEqual(['1 PR'])
  expect(read(world, 3)).toMatchObject({ valid: true, text: 'new' })
})

test.each([1, 2])('a tree keeps its shape on node %i, also when each step takes a turn', (node) => {
  const world = new World({ nodes: 2, limits: { portion: 1 } })
  const former = ticketed(world, 1)
  const top = world.request(former, 'a', 'CR')
  world.cluster.pass(10)
  world.request(former, 'b', 'EX', { parent: top })
  world.cluster.pass(10)
  const heir = world.session(node)
  world.continue(heir, former, TICKET)
  world.cluster.pass(10)
  expect(inherited(heir)).toEqual(['1 CR', '2 EX'])
  world.call(heir, { kind: 'unlock', call: 9, lock: 1 })
  world.cluster.pass(10)
  expect(heir.completions.get(9)).toMatchObject({ outcome: 'refused', code: 'children' })
})

test('a change of view at any moment loses no lock and lets nobody else in', () => {
  for (let steps = 0; steps < 50; steps += 1) {
    const world = new World({ nodes: 4, seed: steps })
    world.hold(world.session(steps % 2 === 0 ? 4 : 3), 'a', 'NL')
    const former = ticketed(world, 1)
    world.hold(former, 'a', 'EX')
    const waiter = world.request(world.session(3), 'a', 'PR')
    world.settle()
    const heir = world.session(2)
    const call = world.continue(heir, former, TICKET)
    for (let step = 0; step < steps; step += 1) world.cluster.deliverOne()
    // The master may be the one that dies.
    world.kill(4)
    expect([steps, ...inherited(heir)]).toEqual([steps, '1 EX'])
    expect(heir.answers.get(call)).toMatchObject({ isKnown: true })
    expect(lastOutcome(waiter)).toBeUndefined()
    world.call(heir, { kind: 'unlock', call: 9, lock: 1 })
    world.settle()
    expect([steps, lastOutcome(waiter)]).toEqual([steps, 'granted'])
    world.checkInvariants()
  }
})

test('the locks of a node that dies meanwhile are lost, or the heir has them: never both', () => {
  for (let steps = 0; steps < 40; steps += 1) {
    const world = new World({ nodes: 3, seed: steps })
    world.hold(world.session(3), 'a', 'NL')
    const former = ticketed(world, 1)
    world.request(former, 'a', 'EX')
    const heir = world.session(2)
    world.settle()
    const call = world.continue(heir, former, TICKET)
    for (let step = 0; step < steps; step += 1) world.cluster.deliverOne()
    world.kill(1)
    expect(heir.answers.get(call)).toMatchObject({ kind: 'continued' })
    const next = world.request(world.session(3), 'a', 'EX', { noQueue: true })
    world.settle()
    expect([steps, lastOutcome(next)]).toEqual([
      steps,
      heir.inherited.size > 0 ? 'denied' : 'granted',
    ])
  }
})

test('a program whose new session breaks as well continues both, with the tree as it was', () => {
  for (let steps = 0; steps < 60; steps += 1) {
    const world = new World({ nodes: 3, seed: steps })
    const first = ticketed(world, 1)
    const top = world.hold(first, 'a', 'EX')
    world.hold(first, 'b', 'PR', { parent: top })
    const second = ticketed(world, 2)
    world.continue(second, first, TICKET)
    for (let step = 0; step < steps; step += 1) world.cluster.deliverOne()
    const third = world.session(3)
    world.continue(third, second, TICKET)
    world.continue(third, first, TICKET)
    world.settle()
    expect([steps, ...inherited(third)]).toEqual([steps, '1 EX', '2 PR'])
    world.call(third, { kind: 'unlock', call: 9, lock: 1 })
    world.settle()
    expect([steps, third.completions.get(9)?.code]).toEqual([steps, 'children'])
  }
})

test('the question of an earlier session comes late, and frees nothing', () => {
  for (let seed = 0; seed < 200; seed += 1) {
    const world = new World({ nodes: 3, seed })
    const first = ticketed(world, 1)
    world.hold(first, 'a', 'EX')
    const waiter = world.request(world.session(1), 'a', 'EX')
    world.settle()
    const second = ticketed(world, 2)
    world.continue(second, first, TICKET)
    const third = world.session(3)
    world.continue(third, second, TICKET)
    world.continue(third, first, TICKET)
    world.settle()
    expect([seed, lastOutcome(waiter), ...inherited(third)]).toEqual([seed, undefined, '1 EX'])
  }
})

test('persistent locks that have moved leave no orphans, although their session ends in portions', () => {
  const world = new World({ nodes: 2, limits: { portion: 1 } })
  const [master, former, heir] = [world.session(2), ticketed(world, 1), world.session(1)]
  const names = ['a', 'b', 'c', 'd', 'e', 'f']
  for (const name of names) world.request(master, name, 'NL')
  world.settle()
  for (const name of names) world.request(former, name, 'EX', { persistent: true })
  world.settle()
  const call = world.continue(heir, former, TICKET)
  for (const _ of names) world.cluster.goOn(heir.process)
  // Each link delivers in turn. So the master asks for the former locks only when their session is closing.
  for (let turn = 0; !heir.answers.has(call) && turn < 60; turn += 1) {
    world.cluster.settle((from, to) => from.id === 1 + (turn % 2) && to.id !== from.id)
    world.cluster.settle((from, to) => from.id === to.id)
    if (!heir.answers.has(call)) world.cluster.goOn(heir.process)
  }
  expect(heir.answers.has(call)).toBe(true)
  world.cluster.pass(100)
  expect(heir.process.engine.held().map(({ session }) => session)).toEqual(
    names.map(() => heir.number),
  )
})

test('a list has a lock once while it moves', () => {
  const world = new World({ nodes: 3 })
  const master = world.session(3)
  world.hold(master, 'a', 'NL')
  const [former, heir] = [ticketed(world, 1), world.session(2)]
  world.hold(former, 'a', 'EX')
  world.continue(heir, former, TICKET)
  while (heir.inherited.size === 0) expect(world.cluster.deliverOne()).toBe(true)
  const call = world.query(master, { scope: 'node' })
  world.cluster.settle((from, to) => from.id === 3 && to.id === 3)
  const answer = master.answers.get(call)
  const modes = answer?.kind === 'report' ? answer.locks?.map(({ granted }) => granted) : []
  expect(modes?.sort()).toEqual(['EX', 'NL'])
})

test('a conversion that is queued and then granted before its cancel goes to the heir (C2)', () => {
  const world = new World({ nodes: 2 })
  world.hold(world.session(2), 'a', 'NL')
  const [former, heir] = [ticketed(world, 1), world.session(1)]
  const first = world.hold(world.session(1), 'a', 'EX')
  const second = world.hold(former, 'a', 'NL')
  world.convert(second, 'EX')
  world.unlock(first)
  continueIn(world, heir, former)
  expect(inherited(heir)).toEqual([`${second.number} EX`])
})

test('a node that lists its locks in portions sends nothing to a heir that is lost', () => {
  const world = new World({ nodes: 3, limits: { portion: 1 } })
  const former = ticketed(world, 1)
  world.hold(world.session(3), 'a', 'NL')
  world.request(world.session(3), 'a', 'EX')
  world.request(former, 'a', 'EX')
  world.settle()
  world.continue(world.session(2), former, TICKET)
  world.settle()
  world.kill(2)
  // The world throws when a node sends to one outside its view.
  expect(() => world.pass(100)).not.toThrow()
})

test.each([true, false])(
  'a session ends before it offers a lock with persistent=%s',
  (persistent) => {
    const world = new World({ nodes: 3 })
    world.hold(world.session(3), 'a', 'NL')
    const former = ticketed(world, 1)
    world.hold(former, 'a', 'EX', { persistent })
    const heir = world.session(2)
    const call = world.continue(heir, former, TICKET)
    world.cluster.settle(allBut('1>3'))
    world.close(former)
    world.settle()
    expect(heir.answers.get(call)).toMatchObject({ isKnown: !persistent })
  },
)
