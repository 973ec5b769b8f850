/** A master carries a conversion out, lets another program write, and goes before the holder has heard of it. */
import { expect, test } from 'vitest'
import { allBut } from './harness/cluster.ts'
import { moveNote } from './harness/directory-node.ts'
import { bytesOf, type ConvertOptions, outcomes, World } from './harness/world.ts'

const useValue = true
const low = { range: { start: 0n, end: 9n } }
const high = { range: { start: 10n, end: 19n } }
const unheard = allBut('1>2')

/** Node 1 is the master. The reader on node 2 converts, and so lets the writer on node 3 in. */
function letWriterIn(terms: ConvertOptions, writerTerms: ConvertOptions = {}) {
  const world = new World({ nodes: 3, checksEachStep: true })
  world.hold(world.session(1), 'a', 'NL')
  const reader = world.hold(world.session(2), 'a', 'PR', { useValue })
  const writer = world.hold(world.session(3), 'a', terms.demote ? 'PR' : 'NL')
  world.convert(writer, 'EX', writerTerms)
  world.settle()
  world.convert(reader, 'EX', { ...terms, useValue })
  world.cluster.settle(unheard)
  world.unlock(writer, { value: bytesOf('new') })
  world.cluster.settle(unheard)
  expect(outcomes(writer).slice(1)).toEqual(['granted EX', 'unlocked'])
  return { world, reader }
}

test.each(['dies', 'hands the tree over'])('a demotion is told when the master %s', (how) => {
  const { world, reader } = letWriterIn({ demote: true })
  if (how === 'dies') world.halt(1, { mute: true })
  world.changeView({ notes: [moveNote('a', 1, 3)] })
  const value = how === 'dies' ? { valid: false } : { valid: true, bytes: bytesOf('new') }
  expect(reader.completions[1]).toMatchObject({ outcome: 'granted', demoted: true, value })
})

test('a lock that converts to a part of the resource does not vouch for the value', () => {
  const { world, reader } = letWriterIn(low, high)
  world.halt(1, { mute: true })
  world.changeView()
  expect(reader.completions[1]).toMatchObject({ outcome: 'granted', value: { valid: false } })
})

test('a node that is left alone saves no orphan in a mode that a lock has given up', () => {
  const world = new World({ nodes: 2, checksEachStep: true })
  world.hold(world.session(1), 'a', 'NL')
  const session = world.session(2)
  const [demoted, writer] = [1, 2].map(() => world.hold(session, 'a', 'PR', { persistent: true }))
  world.convert(demoted, 'EX', { demote: true, persistent: true })
  world.convert(writer, 'EX', { atHead: true, noDeadlockWait: true, persistent: true })
  world.cluster.settle(unheard)
  world.cluster.deliverOne()
  world.halt(1, { mute: true })
  world.changeView()
  expect(outcomes(writer)).toEqual(['granted PR', 'granted EX'])
  const { locks = [] } =
    session.process.engine.save([], { withOrphans: true }).get(session.number) ?? {}
  expect(locks.map(({ mode }) => mode)).toEqual(['NL', 'EX'])
})

test('a value that missed a write beside a range does not become valid with the next master', () => {
  const world = new World({ nodes: 4, checksEachStep: true })
  world.hold(world.session(1), 'a', 'NL')
  const lock = world.hold(world.session(2), 'a', 'PW', { useValue })
  const writer = world.request(world.session(3), 'a', 'EX', high)
  world.settle()
  world.convert(lock, 'EX', low)
  world.cluster.settle(unheard)
  world.unlock(writer, { value: bytesOf('new') })
  world.cluster.settle(unheard)
  expect(outcomes(writer)).toEqual(['granted EX', 'unlocked'])
  world.halt(1, { mute: true })
  world.changeView({ notes: [moveNote('a', 1, 4)] })
  world.convert(lock, 'PR', { range: { start: 0n, end: 2n ** 64n - 1n } })
  world.settle()
  world.kill(4)
  const reader = world.hold(world.session(3), 'a', 'PR', { useValue })
  expect(reader.completions[0]).toMatchObject({ value: { valid: false } })
})

test('a conversion to a range does not write its value again over that of a later writer', () => {
  const world = new World({ nodes: 3, checksEachStep: true })
  const lock = writeUnheardAndOverwrite(world)
  world.halt(1, { mute: true })
  world.changeView()
  expect(lock.completions[1]).toMatchObject({ outcome: 'granted', value: { valid: false } })
})

test('a conversion that writes nothing leaves the value valid when the master hands the tree over', () => {
  const world = new World({ nodes: 3, checksEachStep: true })
  world.hold(world.session(1), 'a', 'NL')
  const reader = world.hold(world.session(2), 'a', 'PR', { useValue })
  const writer = world.request(world.session(3), 'a', 'EX', high)
  world.settle()
  world.convert(reader, 'EX', { ...low, useValue })
  world.cluster.settle(unheard)
  world.convert(writer, 'EX', { useValue, value: bytesOf('new') })
  world.cluster.settle(unheard)
  world.changeView({ notes: [moveNote('a', 1, 3)] })
  expect(reader.completions[1]).toMatchObject({ value: { valid: true, bytes: bytesOf('new') } })
})

test('a write in doubt stays in doubt when the next master hands the tree over', () => {
  const world = new World({ nodes: 4, checksEachStep: true })
  const lock = writeUnheardAndOverwrite(world)
  world.halt(1, { mute: true })
  const view = world.propose({ notes: [moveNote('a', 1, 4)] })
  world.installAll(view)
  world.activateAll(view)
  // The repeated conversion is late.
  world.cluster.settle((from, to) => from.id !== 2 || to.id !== 4 || !to.open)
  expect(outcomes(lock)).toEqual(['granted EX'])
  world.changeView({ notes: [moveNote('a', 4, 3)] })
  expect(lock.completions[1]).toMatchObject({ outcome: 'granted', value: { valid: false } })
})

/** A lock writes a value in a conversion whose answer does not arrive. Then another lock writes a newer one. */
function writeUnheardAndOverwrite(world: World) {
  world.hold(world.session(1), 'a', 'NL')
  const lock = world.hold(world.session(2), 'a', 'EX', { useValue })
  const writer = world.request(world.session(3), 'a', 'EX', high)
  world.settle()
  world.convert(lock, 'EX', { ...low, useValue, value: bytesOf('old') })
  world.cluster.settle(unheard)
  world.unlock(writer, { value: bytesOf('new') })
  world.cluster.settle(unheard)
  expect(outcomes(writer)).toEqual(['granted EX', 'unlocked'])
  return lock
}
