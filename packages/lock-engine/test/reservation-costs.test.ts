/** The cost of a call does not grow with the reservations that it leaves alone. */
import { expect, test } from 'vitest'
import { visitsOf } from './harness/visits.ts'
import { World } from './harness/world.ts'

function withPersistentRanges(count: number) {
  const world = new World({ isRefereed: false, checksEachStep: false })
  const session = world.session(1)
  const { engine } = world.node(1)
  const take = (at: number) => {
    const range = { start: BigInt(at), end: BigInt(at) }
    const lock = world.hold(session, 'it', 'EX', { range, persistent: true })
    engine.reserved.add(`p.${at}`, engine.reserved.backingOf(session.number, lock.number).claim, 0)
    return lock
  }
  for (let at = 0; at < count; at += 1) take(at)
  return { world, engine, take }
}

test('a persistent range costs the same beside 10 and 200 others', () => {
  const [few, many] = [10, 200].map((count) => {
    const { world, take } = withPersistentRanges(count)
    return visitsOf(() => world.unlock(take(count)))
  })
  expect(many).toBeLessThan(few + 50)
})

test('markers are counted without a visit', () => {
  const { world, engine } = withPersistentRanges(0)
  const claim = JSON.stringify({ space: 'test', name: 'it', mode: 'NL' })
  for (const id of ['a', 'b', 'c']) engine.reserved.add(id, claim, 0)
  engine.reserved.remove('b', false, 0)
  world.settle()
  expect(visitsOf(() => expect(engine.countOrphans()).toBe(2))).toBe(0)
})
