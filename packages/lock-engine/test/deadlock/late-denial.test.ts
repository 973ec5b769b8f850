/** A request loses a deadlock, and its holder on node 2 hears that very late. Node 1 is the master. */
import { expect, test } from 'vitest'
import { namesIndexed } from '../harness/directory-node.ts'
import { lastOutcome, World } from '../harness/world.ts'

const name = namesIndexed('test', [
  [[1, 2, 3, 4], 3],
  [[2, 3, 4], 3],
]).next().value

/** The name has no lock afterwards, but node 2 believes that its request is queued. */
function loseDeadlock() {
  const delayOf = ({ kind }: { kind: string }): number => (kind === 'denied' ? 60_000 : 0)
  const world = new World({ nodes: 4, checksEachStep: true, delayOf })
  const [one, two] = [world.session(1), world.session(2)]
  const first = world.hold(one, name, 'EX', { owner: 'one' })
  world.hold(two, 'other', 'EX', { owner: 'two' })
  world.request(one, 'other', 'EX', { owner: 'one' })
  world.pass(100)
  const victim = world.request(two, name, 'EX', { owner: 'two' })
  world.pass(5_000)
  world.unlock(first)
  world.pass(20_000)
  return { world, victim }
}

test('the name gets no second master when the master dies before the victim has heard', () => {
  const { world, victim } = loseDeadlock()
  world.hold(world.session(4), name, 'EX')
  world.halt(1, { mute: true })
  world.changeView()
  expect(lastOutcome(victim)).toBeUndefined()
})

test('the master gives the name up when the victim has heard', () => {
  const { world, victim } = loseDeadlock()
  world.pass(60_000)
  expect(lastOutcome(victim)).toBe('deadlock')
  expect(world.masterFor(world.session(4), name)).toBe(4)
})

test('the master gives the name up when the victim has died', () => {
  const { world } = loseDeadlock()
  world.kill(2)
  world.pass(20_000)
  expect(world.masterFor(world.session(4), name)).toBe(4)
})
