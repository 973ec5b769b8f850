/** A waiting request keeps its place in the queue when another session continues its own. */
import { describe, expect, test } from 'vitest'
import type { LockMode } from '../src/model/messages.ts'
import { TICKET, ticketed } from './harness/tickets.ts'
import { bytesOf, type Held, lastOutcome, type Session, World } from './harness/world.ts'

/** Node 4 masters the name. A lock in EX has the value `old`. Behind it wait `first`, the session that moves, and `last`. */
function queue(seed = 0, terms: { readonly persistent?: boolean } = {}) {
  const world = new World({ nodes: 4, seed })
  const ask = (session: Session, mode: LockMode, more = {}): Held => {
    const held = world.request(session, 'a', mode, { useValue: true, ...more })
    world.settle()
    return held
  }
  ask(world.session(4), 'NL')
  const [other, former, heir] = [world.session(3), ticketed(world, 1), ticketed(world, 2)]
  const holder = ask(other, 'EX')
  const first = ask(other, 'EX')
  ask(former, 'EX', terms)
  const last = ask(other, 'EX')
  const free = (): void => {
    world.unlock(holder, { value: bytesOf('old') })
    world.unlock(first)
  }
  return { world, ask, former, heir, holder, first, last, free }
}

/** Unlocks each of the locks when it is granted. Returns them in that order. */
function turns(world: World, locks: Readonly<Record<string, Held>>): readonly string[] {
  const order: string[] = []
  for (const _ of Object.keys(locks)) {
    world.settle()
    const granted = Object.entries(locks).filter(([, held]) => lastOutcome(held) === 'granted')
    expect(granted.length).toBeLessThan(2)
    for (const [name, held] of granted) {
      order.push(name)
      world.unlock(held)
    }
  }
  return order
}

function giveUpPlaces(world: World, { process, number: session }: Session): void {
  world.cluster.give(process, { kind: 'locks-revoked', session, locks: [] })
  world.settle()
}

describe.each(['before', 'after'])('a request that is made again %s the move', (when) => {
  function move(world: World, heir: Session, former: Session, between?: () => void): Held {
    const early = when === 'before' ? world.request(heir, 'a', 'EX') : undefined
    world.continue(heir, former, TICKET)
    if (early === undefined) world.settle()
    between?.()
    return early ?? world.request(heir, 'a', 'EX', { useValue: true })
  }

  test('has the place of the former one', () => {
    const { world, former, heir, holder, first, last } = queue()
    const moved = move(world, heir, former)
    world.settle()
    expect(former.closed).toBe(true)
    const order = turns(world, { holder, first, moved, last })
    expect(order).toEqual(['holder', 'first', 'moved', 'last'])
  })

  test('is the next one when its turn comes meanwhile', () => {
    for (let seed = 0; seed < 20; seed += 1) {
      const { world, former, heir, last, free } = queue(seed)
      const moved = move(world, heir, former, free)
      expect([seed, ...turns(world, { moved, last })]).toEqual([seed, 'moved', 'last'])
      expect(heir.inherited.size).toBe(0)
    }
  })

  test.each(['dies', 'leaves'])('keeps its place when the master %s at any moment', (how) => {
    for (let steps = 0; steps < 16; steps += 1) {
      const { world, former, heir, holder, first, last } = queue(steps)
      const moved = move(world, heir, former)
      for (let step = 0; step < steps; step += 1) world.cluster.deliverOne()
      if (how === 'dies') world.kill(4)
      else world.changeView({ leaving: [4] })
      const order = turns(world, { holder, first, moved, last })
      expect([steps, ...order]).toEqual([steps, 'holder', 'first', 'moved', 'last'])
    }
  })
})

test('a request whose grant the program has not heard is the next one', () => {
  const { world, former, heir, last, free } = queue()
  free()
  world.settle()
  const moved = world.request(heir, 'a', 'EX')
  world.continue(heir, former, TICKET)
  expect(turns(world, { moved, last })).toEqual(['moved', 'last'])
})

test('a placeholder that is granted goes to no session, spoils no value, and leaves no orphan', () => {
  const { world, former, heir, last, free } = queue(0, { persistent: true })
  world.continue(heir, former, TICKET)
  world.settle()
  free()
  world.settle()
  const third = world.session(3)
  world.continue(third, former, TICKET)
  world.settle()
  expect([third.inherited.size, lastOutcome(last)]).toEqual([0, undefined])
  giveUpPlaces(world, heir)
  const value = { valid: true, bytes: bytesOf('old') }
  expect(last.completions).toMatchObject([{ outcome: 'granted', value }])
})

test('a request in another mode gets no place', () => {
  const { world, ask, former, heir, holder, first, last } = queue()
  world.continue(heir, former, TICKET)
  const moved = ask(heir, 'PW')
  expect(turns(world, { holder, first, moved, last })).toEqual(['holder', 'first', 'last', 'moved'])
})

test('of two sessions that continue one, only one gets the place', () => {
  for (let seed = 0; seed < 10; seed += 1) {
    const { world, ask, former, heir, holder, first, last } = queue(seed)
    const rival = world.session(3)
    const [moved, again] = [ask(heir, 'EX'), ask(rival, 'EX')]
    for (const session of [heir, rival]) world.continue(session, former, TICKET)
    expect(turns(world, { holder, first, moved, again, last }).indexOf('last')).toBe(3)
  }
})

test('a request keeps its place over two moves, also when the first one has not ended', () => {
  for (let steps = 0; steps < 16; steps += 1) {
    const { world, former, heir, holder, first, last } = queue(steps)
    world.request(heir, 'a', 'EX')
    world.continue(heir, former, TICKET)
    for (let step = 0; step < steps; step += 1) world.cluster.deliverOne()
    const third = world.session(3)
    const moved = world.request(third, 'a', 'EX')
    world.continue(third, heir, TICKET)
    if (heir.answers.size === 0) world.continue(third, former, TICKET)
    const order = turns(world, { holder, first, moved, last })
    expect([steps, ...order]).toEqual([steps, 'holder', 'first', 'moved', 'last'])
  }
})

test('placeholders close no cycle with the requests that take their places', () => {
  const world = new World({ nodes: 3 })
  const [other, former, heir] = [world.session(3), ticketed(world, 2), world.session(1)]
  const ask = (session: Session, name: string): Held => {
    const held = world.newLock(session)
    const terms = { mode: 'EX', noQueue: false, useValue: false, notify: false } as const
    const resource = { space: 'test', name }
    const priority = session === heir ? 0 : 200
    world.call(session, { kind: 'request', lock: held.number, resource, priority, ...terms })
    return held
  }
  const [a, b] = [ask(other, 'a'), ask(other, 'b'), ask(other, 'c')]
  world.settle()
  // The place on `c` stays unused, so all placeholders stay.
  for (const name of ['a', 'b', 'c']) ask(former, name)
  world.settle()
  world.continue(heir, former, TICKET)
  world.settle()
  world.unlock(a)
  world.settle()
  const waiting = [ask(heir, 'a'), ask(heir, 'b')]
  world.settle()
  world.unlock(b)
  world.cluster.pass(10_000)
  expect(waiting.map(lastOutcome)).not.toContain('deadlock')
})

test('a node forgets unused places when the former session has gone, also without a word of the program', () => {
  const { world, former, heir } = queue()
  world.continue(heir, former, TICKET)
  world.settle()
  world.close(former)
  world.cluster.settle((from) => from.id !== 2)
  expect(world.cluster.underWay(2, 1)).toMatchObject([{ kind: 'session-taken' }])
})

test('a session that asks again and again keeps no places for each question', () => {
  const { world, former, heir, last } = queue()
  for (const _ of [1, 2]) {
    world.continue(heir, former, TICKET)
    world.settle()
  }
  expect(world.ask(last.session).filter(({ queue }) => queue === 'waiting')).toHaveLength(2)
})
