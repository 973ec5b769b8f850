/** An unlock with `orphan` leaves an orphan while its session goes on. */
import { beforeEach, expect, test } from 'vitest'
import { orphanNotReady } from '../src/model/orphan-not-ready.ts'
import { allBut } from './harness/cluster.ts'
import { outcomes, type Session, World } from './harness/world.ts'

let world: World
let giver: Session
let other: Session

beforeEach(() => {
  world = new World({ nodes: 3, isRefereed: false })
  other = world.session(1)
  giver = world.session(2)
  world.hold(world.session(3), 'r', 'NL')
})

function leaveOrphan(session: Session): void {
  world.unlock(world.hold(session, 'r', 'EX', { notify: true, alone: false }), { orphan: true })
  world.settle()
}

const orphans = (): number => world.ask(other).filter(({ orphan }) => orphan === true).length

test('the orphan blocks others without a notice to its session, until one adopts it', () => {
  const lock = world.hold(giver, 'r', 'EX', { notify: true })
  const waiter = world.request(other, 'r', 'PR')
  // The master notifies no orphan. So its notice has to cross the unlock.
  world.cluster.settle(allBut('3>2'))
  world.unlock(lock, { orphan: true })
  world.settle()
  expect(outcomes(waiter)).toEqual([])
  expect(lock.blocking).toEqual([])
  world.unlock(world.adopt(world.session(3), 'r', 'EX'))
  world.settle()
  expect(outcomes(waiter)).toEqual(['granted PR'])
})

test.each([0, 1, 2, 3, 4, 5, 6])(
  'an orphan stays when its adopter gives up after %i messages',
  (count) => {
    leaveOrphan(other)
    const adopter = world.adopt(giver, 'r', 'EX')
    for (let step = 0; step < count; step += 1) world.cluster.deliverOne()
    world.unlock(adopter, { orphan: true })
    world.close(giver)
    world.settle()
    expect(outcomes(adopter).at(-1)).toBe('unlocked')
    expect(orphans()).toBe(1)
    const next = world.adopt(other, 'r', 'EX')
    world.settle()
    expect([outcomes(next), orphans()]).toEqual([['granted EX'], 0])
  },
)

test('a wait of the session is in no deadlock with a wait for its orphan', () => {
  leaveOrphan(giver)
  world.hold(other, 'q', 'EX', { alone: false })
  const waits = [
    world.request(giver, 'q', 'EX', { alone: false }),
    world.request(other, 'r', 'EX', { alone: false }),
  ]
  world.pass(30_000)
  expect(waits.map(outcomes)).toEqual([[], []])
})

test.each(['gives it back', 'has left it'])(
  'an orphan in the middle of an adoption is no own lock of the session that %s',
  (role) => {
    leaveOrphan(other)
    const adopter = world.adopt(giver, 'r', 'EX')
    world.cluster.settle(allBut('3>1'))
    world.unlock(adopter, { orphan: true })
    const session = role === 'gives it back' ? giver : other
    const waiter = world.request(session, 'r', 'EX', { alone: false })
    world.cluster.settle(allBut('3>1'))
    world.settle()
    expect([outcomes(waiter), orphans()]).toEqual([[], 1])
  },
)

test('the node knows the session for as long as it has the orphan', () => {
  const { engine } = giver.process
  leaveOrphan(giver)
  world.unlock(world.hold(giver, 'r', 'NL'))
  world.hold(giver, 'r', 'NL')
  world.close(giver)
  world.settle()
  expect(engine.knows(giver.number)).toBe(true)
  world.call(other, { kind: 'purge' })
  world.settle()
  expect(engine.knows(giver.number)).toBe(false)
})

test('the session can unlock the parent of the orphan', () => {
  const parent = world.hold(giver, 'top', 'CR')
  const child = world.hold(giver, 'below', 'EX', { parent })
  for (const lock of [parent, child]) world.unlock(lock, { orphan: true })
  world.unlock(parent)
  world.settle()
  expect(outcomes(parent).map((words) => words.split(' ')[0])).toEqual([
    'granted',
    'refused',
    'unlocked',
  ])
  expect(orphans()).toBe(1)
})

test('the node refuses the flag for a waiting request, and beside another flag', () => {
  const held = world.hold(giver, 'r', 'EX')
  const waiting = world.request(giver, 'r', 'EX')
  world.unlock(held, { orphan: true, invalidate: true })
  world.unlock(waiting, { orphan: true })
  world.settle()
  expect(held.completions.at(-1)?.reason).toMatch(/^orphan: not with .*: leave them out/)
  expect(waiting.completions.at(-1)?.reason).toMatch(/^orphan: the lock is not granted: wait/)
  expect(orphans()).toBe(0)
})

test.each([0, 1, 2, 3, 4, 5, 6])(
  'an orphan stays when the session of a persistent adopter ends after %i messages',
  (count) => {
    leaveOrphan(other)
    world.adopt(giver, 'r', 'EX', { persistent: true })
    for (let step = 0; step < count; step += 1) world.cluster.deliverOne()
    world.close(giver)
    world.settle()
    expect(orphans()).toBe(1)
  },
)

test('an adoption hears whether the orphan is on its way back, or has a new holder', () => {
  leaveOrphan(other)
  world.unlock(world.adopt(giver, 'r', 'EX'), { orphan: true })
  const early = world.adopt(giver, 'r', 'EX')
  world.settle()
  const [first, second] = [world.adopt(giver, 'r', 'EX'), world.adopt(giver, 'r', 'EX')]
  world.settle()
  expect([early, first, second].flatMap(({ completions }) => completions)).toMatchObject([
    { outcome: 'not-found', reason: orphanNotReady },
    { outcome: 'granted' },
    { outcome: 'not-found', reason: 'there is no orphan of that name and owner' },
  ])
})

test('of the two orphans after a crash in an adoption, neither keeps the other from being adopted', () => {
  const alone = new World({ isRefereed: false })
  const session = alone.session(1)
  for (const backs of ['first#1', 'second#1']) {
    const claim = JSON.stringify({ space: 'test', name: 'r', mode: 'EX', backs })
    alone.node(1).engine.reserved.add(`p.${backs.slice(0, -2)}`, claim, 0)
  }
  for (const how of [{ orphan: true }, {}, {}]) {
    const adopter = alone.adopt(session, 'r', 'EX')
    alone.settle()
    expect(outcomes(adopter)).toEqual(['granted EX'])
    alone.unlock(adopter, how)
    alone.settle()
  }
})
