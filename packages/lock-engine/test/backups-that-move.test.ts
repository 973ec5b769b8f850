/** Backups of locks while mastership moves, nodes die, and both connections of a program break. */
import { describe, expect, test } from 'vitest'
import { keyOf } from '../src/model/resource-key.ts'
import { noteOf } from '../src/remastering/move.ts'
import { type Play, read, TICKET, ticketed } from './harness/tickets.ts'
import { bytesOf, type Held, type Session, World } from './harness/world.ts'

const SECOND = 'the ticket of the second session'
const ALL = [1, 2, 3, 4]

/**
 * Node `master` masters the name. Node 1 has the lock in EX, with the valid value `old`, and node 2 has its backup.
 * Without `isBackup` the backup has been given back.
 */
function backedUp(master: number, { hasBelow = false, isBackup = true } = {}): Play {
  const world = new World({ nodes: 4 })
  world.hold(world.session(master), 'a', 'NL')
  const main = ticketed(world, 1, TICKET)
  const lock = world.hold(main, 'a', 'EX', { useValue: true })
  world.convert(lock, 'PR', { useValue: true, value: bytesOf('old') })
  world.settle()
  world.convert(lock, 'EX', { useValue: true })
  world.settle()
  if (hasBelow) world.request(main, 'b', 'EX', { parent: lock })
  world.settle()
  const second = ticketed(world, 2, SECOND)
  world.continue(second, main, TICKET, [lock.number])
  world.settle()
  expect(second.inherited.size).toBe(1)
  if (!isBackup) unlockIn(second, lock, world)
  second.inherited.clear()
  return { world, main, lock, second }
}

function unlockIn(session: Session, { number: lock }: Held, world: World): void {
  world.call(session, { kind: 'unlock', lock })
  world.settle()
}

/** The next view has these nodes. In it, the name moves from node 3 to another one. */
function movingView(world: World, nodes: readonly number[], how: 'moves' | 'leaves', to = 4) {
  const note = noteOf({ key: keyOf({ space: 'test', name: 'a' }), from: 3, to })
  const members = nodes.map((id) => {
    return { id, serial: world.node(id).serial, leaving: how === 'leaves' && id === 3 }
  })
  return world.chain.next(members, true, how === 'moves' ? [note] : [])
}

describe.each(['moves', 'leaves'] as const)('the name %s in the view that loses a node', (how) => {
  test.each([
    ['the backup', 2, true],
    ['the lock', 1, true],
    ['no backup, as there was none', 2, false],
  ])('the value stays valid when that node had %s', (_what, dead, isBackup) => {
    const { world, main, lock, second } = backedUp(3, { isBackup })
    const reader = world.request(world.session(4), 'a', 'PR', { useValue: true })
    world.settle()
    world.halt(dead)
    const nodes = ALL.filter((id) => id !== dead)
    const view = movingView(world, nodes, how)
    world.installAll(view)
    world.activateAll(view)
    world.settle()
    expect(reader.completions).toEqual([])
    if (dead === 1) {
      world.continue(second, main, TICKET)
      unlockIn(second, lock, world)
    } else world.unlock(lock)
    world.settle()
    expect(reader.completions[0]).toMatchObject({ outcome: 'granted', value: { valid: true } })
  })
})

test.each([true, false])(
  'the value stays valid when the name moves while the first session ends (backup: %s)',
  (isBackup) => {
    const { world, main, lock, second } = backedUp(3, { isBackup })
    const reader = world.request(world.session(4), 'a', 'PR', { useValue: true })
    world.settle()
    const isUnlock = (message: unknown): boolean =>
      (message as { readonly kind: string } | undefined)?.kind === 'unlock'
    world.continue(second, main, TICKET)
    world.cluster.settle(({ id: from }, { id: to }) => {
      if (to !== 3) return true
      return from !== 2 && !(from === 1 && isUnlock(world.cluster.underWay(1, 3)[0]))
    })
    const view = movingView(world, ALL, 'moves')
    world.cluster.install(world.node(3), view)
    world.settle()
    for (const id of [1, 2, 4]) world.cluster.install(world.node(id), view)
    world.activateAll(view)
    world.settle()
    unlockIn(second, lock, world)
    expect(reader.completions[0]).toMatchObject({ outcome: 'granted', value: { valid: true } })
  },
)

test.each([true, false])(
  'a third session gets the lock and the one below (backup: %s)',
  (isBackup) => {
    const { world, main, lock, second } = backedUp(1, { hasBelow: true, isBackup })
    const third = world.session(4)
    world.continue(second, main, TICKET)
    world.continue(third, second, SECOND)
    world.continue(third, main, TICKET)
    world.settle()
    expect([...third.inherited.keys()].sort()).toEqual([lock.number, lock.number + 1])
  },
)

test.each([true, false])('a deadlock is found beside a backup (owners: %s)', (hasOwners) => {
  const world = new World({ nodes: 4 })
  const [main, other] = [ticketed(world, 1, TICKET), world.session(3)]
  const ask = (session: Session, name: string, owner: string): Held => {
    if (hasOwners) return world.request(session, name, 'EX', { owner })
    const held = world.newLock(session)
    const resource = { space: 'test', name }
    const flags = { noQueue: false, useValue: false, notify: false }
    world.call(session, { kind: 'request', lock: held.number, resource, mode: 'EX', ...flags })
    return held
  }
  const a = ask(main, 'a', 'A')
  ask(other, 'b', 'B')
  world.settle()
  const second = ticketed(world, 2, SECOND)
  world.continue(second, main, TICKET, [a.number])
  world.settle()
  expect(second.inherited.size).toBe(1)
  const waiting = [ask(main, 'b', 'A'), ask(other, 'a', 'B')]
  world.settle()
  world.cluster.pass(10_000)
  const ends = waiting.flatMap(({ completions }) => completions.map(({ outcome }) => outcome))
  expect(ends).toEqual(['deadlock'])
})

describe('a backup of a broken session, whose lock has moved', () => {
  /** Returns the modes that a list shows, and what a reader gets after the backup and the lock have gone. */
  function seenAfter(world: World, second: Session, lock: Held, home: Session): unknown {
    const modes = world.ask(home).flatMap(({ granted }) => (granted === 'NL' ? [] : [granted]))
    world.close(second)
    const reader = world.request(world.session(4), 'a', 'PR', { useValue: true })
    world.settle()
    expect(reader.completions).toEqual([])
    unlockIn(home, lock, world)
    return { modes, valid: reader.completions[0]?.value?.valid }
  }

  function moveTo(world: World, node: number, former: Session): Session {
    const heir = ticketed(world, node, TICKET)
    world.continue(heir, former, TICKET)
    world.settle()
    return heir
  }

  test.each([1, 2])('%i times, is its backup at the next master, too', (moves) => {
    const { world, main, lock, second } = backedUp(3)
    let home = main
    for (let move = 0; move < moves; move += 1) home = moveTo(world, 4, home)
    world.changeView({ leaving: [3] })
    expect(seenAfter(world, second, lock, home)).toEqual({ modes: ['EX'], valid: true })
  })

  test('from a node that has gone since, is its backup at the next master, too', () => {
    const { world, main, lock, second } = backedUp(3)
    const home = moveTo(world, 4, main)
    world.kill(1)
    world.changeView({ leaving: [3] })
    expect(seenAfter(world, second, lock, home)).toEqual({ modes: ['EX'], valid: true })
  })
})

test.each(['before', 'after'])(
  'a backup on its way does not stop the unlock above it (the session goes on %s the view)',
  (when) => {
    const world = new World({ nodes: 3 })
    const [main, second] = [ticketed(world, 1), world.session(2)]
    const top = world.hold(main, 'a', 'EX')
    const low = world.hold(main, 'b', 'EX', { parent: top })
    world.continue(second, main, TICKET, [top.number])
    world.settle()
    world.continue(second, main, TICKET, [low.number])
    for (const node of [1, 2]) world.cluster.settle((_, to) => to.id === node)
    world.halt(1)
    const early = when === 'before' ? world.continue(second, main, TICKET) : undefined
    const view = world.propose()
    world.installAll(view)
    const asked = early ?? world.continue(second, main, TICKET)
    world.activateAll(view)
    while (!second.answers.has(asked) && world.cluster.deliverOne());
    const unlock = world.call(second, { kind: 'unlock', lock: top.number })
    world.settle()
    const outcome = second.completions.get(unlock)?.outcome
    expect([second.answers.has(asked), outcome]).toEqual([true, 'unlocked'])
  },
)

test('a session with more backups than one portion can write by its last one at once', () => {
  const world = new World({ nodes: 3, limits: { portion: 1 } })
  const [main, second] = [ticketed(world, 1), world.session(2)]
  world.hold(world.session(3), 'a', 'NL')
  const locks = ['c', 'b', 'a'].map((name) => world.hold(main, name, 'EX').number)
  for (const lock of locks) {
    world.continue(second, main, TICKET, [lock])
    world.settle()
  }
  world.kill(1)
  expect(second.answers.has(world.continue(second, main, TICKET))).toBe(true)
  world.call(second, { kind: 'unlock', lock: 3, value: bytesOf('new') })
  expect(read(world, 3)).toEqual({ outcome: 'granted', valid: true, text: 'new' })
})
