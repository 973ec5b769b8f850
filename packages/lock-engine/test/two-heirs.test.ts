/** A second connection breaks during a move, so two heirs ask the first session for its locks. Node 4 is the master. */
import { expect, test } from 'vitest'
import { allBut } from './harness/cluster.ts'
import { TICKET, ticketed } from './harness/tickets.ts'
import { lastOutcome, World } from './harness/world.ts'

function play() {
  const world = new World({ nodes: 5 })
  world.hold(world.session(4), 'a', 'NL')
  const [first, second, third] = [ticketed(world, 1), ticketed(world, 2), ticketed(world, 3)]
  const lock = world.hold(first, 'a', 'EX')
  /** The master dies with the answers that it has in flight. */
  const loseMaster = (): void => {
    world.halt(4, { mute: true })
    world.changeView()
  }
  return { world, first, second, third, lock, loseMaster }
}

test('the lock stays when the master dies before the older heir has heard of its grant', () => {
  const { world, first, second, third, loseMaster } = play()
  const other = world.request(world.session(5), 'a', 'EX')
  world.continue(second, first, TICKET)
  world.cluster.settle(allBut('4>2'))
  for (const former of [second, first]) world.continue(third, former, TICKET)
  world.cluster.settle(allBut('4>2'))
  loseMaster()
  expect([third.inherited.size, lastOutcome(other)]).toEqual([1, undefined])
  expect(first.process.engine.knows(first.number)).toBe(false)
})

test('the lock stays when the master dies before the newer heir has heard of its grant', () => {
  const { world, first, second, third, loseMaster } = play()
  const other = world.request(world.session(5), 'a', 'EX')
  world.continue(second, first, TICKET)
  for (const former of [second, first]) world.continue(third, former, TICKET)
  world.cluster.settle(allBut('2>1', '3>2', '4>3'))
  world.cluster.settle(allBut('3>2', '4>3'))
  loseMaster()
  expect([third.inherited.size, lastOutcome(other)]).toEqual([1, undefined])
  expect(first.process.engine.knows(first.number)).toBe(false)
})

test('a child stays when the older heir is offered it without its parent', () => {
  const { world, first, second, third, lock, loseMaster } = play()
  world.hold(first, 'b', 'EX', { parent: lock })
  world.continue(second, first, TICKET)
  for (const former of [second, first]) world.continue(third, former, TICKET)
  while (third.inherited.size === 0) world.cluster.deliverOne(allBut('2>1', '3>2'))
  world.cluster.settle(allBut('2>1', '3>2', '4>3'))
  world.cluster.settle(allBut('3>2', '4>3'))
  loseMaster()
  expect(third.inherited.size).toBe(2)
})

test('a session with backups gets its answer although the older heir has the lock above one of them', () => {
  const { world, first, second, third, lock } = play()
  const child = world.hold(first, 'b', 'EX', { parent: lock })
  const backups = ticketed(world, 5)
  for (const { number } of [lock, child]) {
    world.continue(backups, first, TICKET, [number])
    world.settle()
  }
  world.continue(second, backups, TICKET)
  world.cluster.settle(allBut('4>2'))
  for (const former of [second, backups]) world.continue(third, former, TICKET)
  world.cluster.settle(allBut('4>2'))
  world.settle()
  // The node of the older heir answers only after the first session has ended. The program asks for that one last.
  expect(third.answers.size).toBe(1)
  world.continue(third, first, TICKET)
  world.settle()
  expect([third.answers.size, third.inherited.size]).toEqual([3, 2])
  for (const { process, number } of [first, second, backups])
    expect(process.engine.knows(number)).toBe(false)
})

test('a session that has gone after its move is still known to its program, and to no other one', () => {
  const { world, first, second, third } = play()
  world.continue(second, first, TICKET)
  world.settle()
  expect(first.process.engine.knows(first.number)).toBe(false)
  const calls = [TICKET, 'a-wrong-ticket'].map((ticket) => world.continue(third, first, ticket))
  world.settle()
  const answers = calls.map((call) => third.answers.get(call))
  expect(answers).toMatchObject([{ isKnown: true }, { isKnown: false }])
})

test('the first session is known although its lock has died with the older heir', () => {
  const { world, first, second, third } = play()
  world.continue(second, first, TICKET)
  world.cluster.settle(allBut('4>2'))
  world.halt(2, { mute: true })
  world.changeView()
  const calls = [second, first].map((former) => world.continue(third, former, TICKET))
  world.settle()
  const answers = calls.map((call) => third.answers.get(call))
  expect(answers).toMatchObject([{ isKnown: false }, { isKnown: true }])
  expect(third.inherited.size).toBe(0)
})
