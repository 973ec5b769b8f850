/** A living master hands a value block over while calls of its writers are in flight. */
import { expect, test } from 'vitest'
import { allBut } from './harness/cluster.ts'
import { bytesOf, World } from './harness/world.ts'

const useValue = true
const write = (text) => ({ useValue, value: bytesOf(text) })

/** Node 1 is the master. `handOver` makes it leave, and returns what the next reader sees. */
function start() {
  const world = new World({ nodes: 3, checksEachStep: true })
  world.hold(world.session(1), 'a', 'NL', { useValue })
  const handOver = () => {
    world.changeView({ leaving: [1] })
    return world.hold(world.session(3), 'a', 'NL', { useValue }).completions[0].value
  }
  return { world, session: world.session(2), handOver }
}

test('a grant that its holder has not heard of leaves the value valid', () => {
  const { world, session, handOver } = start()
  world.hold(session, 'a', 'NL')
  world.request(session, 'a', 'EX')
  world.cluster.settle(allBut('1>2'))
  expect(handOver().valid).toBe(true)
})

test.each([
  [{}, true],
  [{ invalidate: true }, false],
])('after an unlock with %o, valid is %s', (options, valid) => {
  const { world, session, handOver } = start()
  world.unlock(world.hold(session, 'a', 'EX'), options)
  expect(handOver().valid).toBe(valid)
})

test('an unlock writes under a higher number than the down-conversion before it', () => {
  const { world, session, handOver } = start()
  const lock = world.hold(session, 'a', 'EX', { useValue })
  world.convert(lock, 'PW', write('first'))
  world.unlock(lock, { value: bytesOf('second') })
  const value = handOver()
  expect(value).toMatchObject({ bytes: bytesOf('second'), valid: true })
  expect(value.sequence).toBeGreaterThan(lock.completions[1].value.sequence)
})

test('a lock that ends on its way back to EX does not repeat its old write', () => {
  const { world, session, handOver } = start()
  const lock = world.hold(session, 'a', 'EX', { useValue })
  world.convert(lock, 'NL', write('old'))
  world.unlock(world.hold(world.session(3), 'a', 'EX'), { value: bytesOf('new') })
  world.settle()
  world.convert(lock, 'EX')
  world.cluster.settle(allBut('1>2'))
  world.close(session)
  expect(handOver().bytes).toEqual(bytesOf('new'))
})

test('a restarted node does not vouch for a writer that died with it', () => {
  const { world, session, handOver } = start()
  world.hold(session, 'a', 'EX', { useValue })
  world.halt(2)
  world.installAll(world.propose())
  world.boot(2)
  world.installAll(world.propose())
  world.cluster.settle()
  world.request(world.session(2), 'a', 'EX', { useValue })
  expect(handOver().valid).toBe(false)
})
