/** A program goes on with its backup through later sessions, while single links are late. */
import { describe, expect, test, vi } from 'vitest'
import { Resource } from '../src/master/resource.ts'
import { allBut, type Link } from './harness/cluster.ts'
import { moveNote, nameIndexedBy } from './harness/directory-node.ts'
import { read, TICKET, ticketed } from './harness/tickets.ts'
import { bytesOf, lastOutcome, World } from './harness/world.ts'

const MASTER = 6
const NEW = { outcome: 'granted', valid: true, text: 'new' }

/** Node 1 has the lock, and node 2 its backup. The value is `old`. */
function backedUp(mode: 'EX' | 'NL' = 'EX', persistent = false) {
  const world = new World({ nodes: 6 })
  world.hold(world.session(MASTER), 'a', 'NL')
  const first = ticketed(world, 1)
  const lock = world.hold(first, 'a', 'EX', { useValue: true })
  world.convert(lock, 'NL', { useValue: true, value: bytesOf('old') })
  world.convert(lock, mode, { useValue: true, persistent })
  world.settle()
  const second = ticketed(world, 2)
  world.continue(second, first, TICKET, [lock.number])
  world.settle()
  expect(second.inherited.size).toBe(1)
  return { world, first, second, lock }
}

test.each([false, true])(
  'an unlock does not overtake the write before it (node 1 is dead: %s)',
  (isDead) => {
    const { world, first, second, lock } = backedUp()
    const late = allBut(`1>${MASTER}`)
    if (isDead) world.halt(1)
    else world.close(first)
    const third = ticketed(world, 3)
    const call = world.continue(third, second, TICKET)
    while (!third.answers.has(call)) expect(world.cluster.deliverOne(late)).toBe(true)
    const write = { mode: 'PR', noQueue: false, queueFair: false, useValue: true } as const
    world.call(third, {
      kind: 'convert',
      call: 98,
      lock: lock.number,
      ...write,
      value: bytesOf('new'),
    })
    world.cluster.settle((from, to) => from.id === 3 && to.id === MASTER)
    world.cluster.settle(late)
    world.call(third, { kind: 'unlock', lock: lock.number })
    world.cluster.settle(late)
    world.settle()
    if (isDead) world.changeView()
    expect(read(world, MASTER)).toEqual(NEW)
  },
)

test('a lock, its backup and the adopter of that backup break no invariant', () => {
  const { world, second } = backedUp()
  const third = ticketed(world, 3)
  world.continue(third, second, TICKET)
  while (world.cluster.deliverOne()) world.checkInvariants()
  expect(third.inherited.size).toBe(1)
})

test.each([
  { mode: 'EX', number: 1, masterDies: false },
  { mode: 'PR', number: 1, masterDies: false },
  { mode: 'PR', number: 2, masterDies: true },
] as const)('a left-over backup excuses no lock of another program: %o', (one) => {
  const { world, first } = backedUp()
  world.close(first)
  world.settle()
  const other = world.session(3)
  if (one.number === 2) world.newLock(other)
  const faultyMaster = vi.spyOn(Resource.prototype, 'isBlocked').mockReturnValue(false)
  world.hold(other, 'a', one.mode)
  faultyMaster.mockRestore()
  if (one.masterDies) world.kill(MASTER)
  expect(() => world.checkInvariants()).toThrow('are never granted together')
})

test.each(['its session ends', 'its node dies', 'its node is out of the view'])(
  'a left-over backup does not spoil what the unlock has written, when %s',
  (how) => {
    const { world, second, lock } = backedUp()
    if (how !== 'its session ends') world.halt(2)
    if (how === 'its node is out of the view') world.installAll(world.propose())
    world.unlock(lock, { value: bytesOf('new') })
    world.settle()
    if (how === 'its session ends') world.close(second)
    else world.changeView()
    expect(read(world, MASTER)).toEqual(NEW)
  },
)

describe('when the master hears late that a third session has the backup', () => {
  function play() {
    const { world, first, second } = backedUp()
    const late = allBut(`3>${MASTER}`)
    const [third, fourth] = [ticketed(world, 3), ticketed(world, 4)]
    world.continue(third, second, TICKET)
    while (third.inherited.size === 0) expect(world.cluster.deliverOne()).toBe(true)
    const calls = [third, second].map((former) => world.continue(fourth, former, TICKET))
    world.cluster.settle(late)
    calls.push(world.continue(fourth, first, TICKET))
    while (fourth.inherited.size === 0 && world.cluster.deliverOne(late));
    world.cluster.settle((from, to) => from.id === 3 && to.id === MASTER)
    world.settle()
    return { world, third, fourth, calls }
  }

  test('the move to a fourth session ends', () => {
    const { fourth, calls } = play()
    expect([fourth.inherited.size, calls.every((call) => fourth.answers.has(call))]).toEqual([
      1,
      true,
    ])
  })

  test('the fourth session keeps the lock until a fifth has it', () => {
    const { world, third, fourth } = play()
    world.close(third)
    const other = world.request(world.session(MASTER), 'a', 'EX')
    world.settle()
    world.continue(ticketed(world, 5), fourth, TICKET)
    world.cluster.settle(allBut('4>5'))
    expect(other.completions).toEqual([])
  })
})

describe.each([false, true])('a used backup ends unheard (persistent: %s)', (persistent) => {
  const late = `2>${MASTER}` as const

  /** The second session is unknown by now, so the third one inherits the first lock. */
  function play(...links: Link[]) {
    const { world, first, second, lock } = backedUp('EX', persistent)
    world.continue(second, first, TICKET)
    world.close(second)
    const third = ticketed(world, 3)
    for (const former of [second, first]) {
      world.continue(third, former, TICKET)
      while (third.inherited.size === 0 && world.cluster.deliverOne(allBut(late)));
    }
    world.cluster.settle(allBut(late, ...links))
    expect(third.inherited.size).toBe(1)
    return { world, third, unlock: { kind: 'unlock', lock: lock.number } as const }
  }

  test('the lock of the third session blocks others until the view without its node is active', () => {
    const { world } = play()
    const other = world.request(world.session(5), 'a', 'EX')
    world.settle()
    world.installAll(world.propose({ without: [3] }))
    world.pass(10)
    expect(other.completions).toEqual([])
  })

  test('a fourth session gets the lock, and its unlock leaves nothing', () => {
    const { world, third, unlock } = play()
    world.settle()
    const fourth = world.session(4)
    world.continue(fourth, third, TICKET)
    world.settle()
    expect(fourth.inherited.size).toBe(1)
    world.call(fourth, { ...unlock, value: bytesOf('new') })
    expect(read(world, 5)).toEqual(NEW)
  })

  test.each([2, 3])('all calls end when the master dies, and node %i reports late', (node) => {
    const { world, third, unlock } = play(`${MASTER}>1`, `${MASTER}>2`)
    world.halt(MASTER, { mute: true })
    const view = world.propose({ notes: [moveNote('a', MASTER, 5)] })
    world.installAll(view)
    world.cluster.settle(allBut(`${node}>5`))
    world.activateAll(view)
    const call = world.call(third, unlock)
    world.settle()
    expect(third.completions.get(call)?.outcome).toBe('unlocked')
    const left = world.running.flatMap(({ engine }) => engine.held())
    expect(left.filter(({ orphan }) => !orphan)).toEqual([])
  })
})

test('an old backup in NL does not keep the value of a dead writer valid', () => {
  const { world, second, lock } = backedUp('NL')
  world.convert(lock, 'EX', { useValue: true })
  world.settle()
  world.convert(lock, 'NL', { useValue: true, value: bytesOf('new') })
  world.cluster.cut(world.node(1))
  world.kill(1)
  world.close(second)
  expect(read(world, MASTER)).toMatchObject({ outcome: 'granted', valid: false })
})

test('a writer that is lost while its backup goes back spoils the value', () => {
  const { world, first, second, lock } = backedUp()
  world.call(second, { kind: 'unlock', lock: lock.number })
  world.close(first)
  world.cluster.settle(allBut(`2>${MASTER}`))
  expect(read(world, MASTER)).toMatchObject({ outcome: 'granted', valid: false })
})

test('a backup that goes back while its master leaves does not spoil the value', () => {
  const { world, second, lock } = backedUp()
  world.hold(world.session(5), 'a', 'NL')
  world.call(second, { kind: 'unlock', lock: lock.number })
  world.changeView({ leaving: [MASTER] })
  world.unlock(lock)
  expect(read(world, 5)).toMatchObject({ valid: true, text: 'old' })
})

test('a backup that waited for an unlock is not made after the move has begun', () => {
  const { world, first, second, lock } = backedUp()
  world.call(second, { kind: 'unlock', lock: lock.number })
  for (const locks of [[lock.number], undefined]) {
    world.continue(second, first, TICKET, locks)
    world.cluster.settle(allBut(`${MASTER}>2`))
  }
  world.cluster.settle(allBut(`1>${MASTER}`))
  world.call(second, { kind: 'unlock', lock: lock.number, value: bytesOf('new') })
  world.cluster.settle(allBut(`1>${MASTER}`))
  world.settle()
  expect(read(world, MASTER)).toEqual(NEW)
})

test('a late offer of a lock that has gone does not free the name of a lone lock', () => {
  const world = new World({ nodes: 3 })
  const name = nameIndexedBy(3, 3)
  const late = allBut('1>2')
  const first = ticketed(world, 1)
  const lock = world.hold(first, name, 'EX')
  world.continue(ticketed(world, 2), first, TICKET, [lock.number])
  world.cluster.settle(late)
  world.unlock(lock)
  world.cluster.now += 20_000
  world.cluster.goOn(world.node(1))
  world.cluster.settle(late)
  const lone = world.request(world.session(2), name, 'EX')
  world.cluster.settle(late)
  // The offer arrives, and the directory node gets the first message that follows from it.
  world.cluster.deliver('1>2')
  world.cluster.deliverOne((from, to) => from.id === 2 && to.id === 3)
  const other = world.request(world.session(3), name, 'EX')
  world.settle()
  expect([lone, other].map(lastOutcome)).toEqual(['granted', undefined])
})

test('a left-over backup does not keep the value valid when the master dies with the last write', () => {
  const { world, second, lock } = backedUp()
  // With another lock on the resource, node 1 reports the unlock in the record of its lock.
  world.hold(world.session(1), 'a', 'NL')
  world.unlock(lock, { value: bytesOf('new') })
  world.kill(MASTER)
  world.close(second)
  expect(read(world, 5)).toEqual({ ...NEW, valid: false })
})
