/** A lock has a backup while its conversion waits. The master grants the conversion only after the end of that backup. */
import { describe, expect, test } from 'vitest'
import { read, TICKET, ticketed } from './harness/tickets.ts'
import { outcomes, World } from './harness/world.ts'

/** A lock on node 1 waits for EX behind a reader on node 4. */
function upgrade(master: number, mode: 'PR' | 'CR' = 'PR', options = {}) {
  const world = new World({ nodes: 4 })
  const first = world.hold(world.session(master), 'a', 'NL')
  const reader = world.hold(world.session(4), 'a', 'PR')
  const [main, second] = [ticketed(world, 1), world.session(2)]
  const lock = world.hold(main, 'a', mode)
  world.unlock(first)
  world.convert(lock, 'EX', options)
  world.settle()
  const backUp = (): void => void world.continue(second, main, TICKET, [lock.number])
  const giveBack = (): void => {
    world.call(second, { kind: 'unlock', call: 99, lock: lock.number })
    world.settle()
  }
  const notices = () => second.events.filter(({ kind }) => kind === 'blocking').length
  return { world, main, second, lock, reader, backUp, giveBack, notices }
}

describe.each([1, 2, 3])('the master is on node %i', (master) => {
  test('the backup gets a notice only when the conversion waits for nothing else', () => {
    const { world, main, second, lock, reader, backUp, giveBack, notices } = upgrade(master)
    expect(main.events.at(-1)).toMatchObject({ kind: 'queued', lock: lock.number })
    backUp()
    const writer = world.request(world.session(4), 'a', 'EX')
    world.settle()
    expect([second.inherited.get(lock.number)?.mode, notices()]).toEqual(['PR', 0])

    world.unlock(reader)
    world.settle()
    expect([outcomes(lock).at(-1), notices()]).toEqual(['granted PR', 1])
    giveBack()
    expect([outcomes(lock).at(-1), outcomes(writer)]).toEqual(['granted EX', []])
  })

  test('when the node of the lock dies, the program converts its backup, and no writer comes between', () => {
    const { world, main, second, lock, reader, backUp } = upgrade(master)
    backUp()
    const writer = world.request(world.session(4), 'a', 'EX')
    world.settle()
    world.kill(1)
    world.continue(second, main, TICKET)
    world.unlock(reader)
    world.settle()
    const again = { kind: 'convert', call: 99, lock: lock.number, mode: 'EX' } as const
    const call = world.call(second, { ...again, ...plain })
    world.settle()
    expect(second.completions.get(call)).toMatchObject({ outcome: 'granted', mode: 'EX' })
    expect(outcomes(writer)).toEqual([])
  })
})

const plain = { noQueue: false, queueFair: false, useValue: false, notify: false }

test('a new master notifies the backup, too', () => {
  const { world, lock, reader, backUp, giveBack, notices } = upgrade(3)
  backUp()
  world.settle()
  world.kill(3)
  expect(notices()).toBe(0)
  world.unlock(reader)
  world.settle()
  expect(notices()).toBe(1)
  giveBack()
  expect(outcomes(lock).at(-1)).toBe('granted EX')
})

test('after a cancel the backup hears of the calls that it blocks', () => {
  const { world, lock, backUp, notices } = upgrade(3)
  backUp()
  world.request(world.session(4), 'a', 'EX')
  world.settle()
  world.cancel(lock)
  world.settle()
  expect(notices()).toBe(1)
})

test('the lock gets no backup when the grant comes first', () => {
  const { world, second, lock, reader, backUp } = upgrade(4)
  backUp()
  world.unlock(reader)
  world.cluster.settle((from) => from !== world.node(4))
  world.settle()
  expect([outcomes(lock).at(-1), second.inherited.size]).toEqual(['granted EX', 0])
})

test('a lock that its master may demote gets no backup', () => {
  const { world, main, second, backUp } = upgrade(3, 'PR', { demote: true })
  backUp()
  world.settle()
  expect([main.events.at(-1)?.kind, second.inherited.size]).toEqual(['completion', 0])
})

test('the master repeats a notice that a change of view has lost', () => {
  const { world, reader, backUp, notices } = upgrade(3)
  const isNotFrom3To2 = (from: { id: number }, to: { id: number }) => from.id !== 3 || to.id !== 2
  backUp()
  world.cluster.settle(isNotFrom3To2)
  world.unlock(reader)
  world.cluster.settle(isNotFrom3To2)
  world.boot(5)
  world.changeView()
  expect(notices()).toBe(1)
})

test('a reader that gives way does not get its mode back before the conversion has had its turn', () => {
  const { world, lock, reader, backUp, giveBack } = upgrade(3)
  backUp()
  world.settle()
  world.convert(reader, 'NL')
  world.convert(reader, 'PR')
  world.settle()
  giveBack()
  expect([outcomes(lock).at(-1), outcomes(reader).at(-1)]).toEqual(['granted EX', 'granted NL'])
})

test('a conversion that its backup does not block holds up nobody', () => {
  const world = new World({ nodes: 3 })
  const writer = world.hold(world.session(3), 'a', 'PW')
  const main = ticketed(world, 1)
  const lock = world.hold(main, 'a', 'CR')
  world.convert(lock, 'PR')
  const reader = world.request(world.session(3), 'a', 'PR')
  world.settle()
  world.continue(world.session(2), main, TICKET, [lock.number])
  world.settle()
  world.unlock(writer)
  world.settle()
  expect(outcomes(reader)).toEqual(['granted PR'])
})

test('the value stays valid when the master leaves while a writer with an owner waits for its backup', () => {
  const world = new World({ nodes: 4 })
  const reader = world.hold(world.session(3), 'a', 'CR')
  world.hold(world.session(4), 'a', 'NL')
  const [main, second] = [ticketed(world, 1), world.session(2)]
  const lock = world.hold(main, 'a', 'PW', { owner: 'us' })
  world.convert(lock, 'EX')
  world.settle()
  world.continue(second, main, TICKET, [lock.number])
  world.settle()
  world.unlock(reader)
  world.settle()
  world.changeView({ leaving: [3] })
  world.call(second, { kind: 'unlock', lock: lock.number })
  world.settle()
  world.unlock(lock)
  expect([outcomes(lock).at(1), read(world, 4)]).toMatchObject(['granted EX', { valid: true }])
})
