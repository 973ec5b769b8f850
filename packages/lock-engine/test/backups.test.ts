/** A backup of a lock, in another session of the same program: the program keeps the lock when either node dies. */
import { describe, expect, test } from 'vitest'
import { allBut } from './harness/cluster.ts'
import { type Play, read, TICKET, ticketed } from './harness/tickets.ts'
import { bytesOf, lastOutcome, outcomes, World } from './harness/world.ts'

/** Node `master` masters the resource, node 1 has the lock, and node 2 its backup. */
function backUp(master: number, mode: 'EX' | 'PR' | 'CR' = 'EX'): Play {
  const world = new World({ nodes: 4 })
  const first = world.hold(world.session(master), 'a', 'NL')
  const main = ticketed(world, 1)
  const lock = world.hold(main, 'a', mode, { useValue: true })
  if (mode === 'EX') {
    world.convert(lock, 'PR', { useValue: true, value: bytesOf('new') })
    world.settle()
    world.convert(lock, 'EX', { useValue: true })
  }
  world.unlock(first)
  world.settle()
  const second = world.session(2)
  const call = world.continue(second, main, TICKET, [lock.number])
  world.settle()
  expect(second.answers.get(call)).toMatchObject({ kind: 'continued', isKnown: true })
  return { world, main, lock, second }
}

describe.each([1, 2, 3])('the master is on node %i', (master) => {
  test('a backup has the mode, the token and the value of the lock, and no list has it', () => {
    const { world, lock, second } = backUp(master)
    const { token } = lock.completions.at(-1) ?? {}
    const value = { bytes: bytesOf('new'), valid: true }
    expect(second.inherited.get(lock.number)).toMatchObject({ mode: 'EX', token, value })
    expect(world.ask(second).map(({ session }) => session)).toEqual([String(lock.session.number)])
  })

  test('when the node of the lock dies, the backup keeps others out, and the value is valid', () => {
    const { world, main, lock, second } = backUp(master)
    const waiter = world.request(world.session(4), 'a', 'EX', { useValue: true })
    world.settle()
    world.kill(1)
    const call = world.continue(second, main, TICKET)
    world.settle()
    expect(second.answers.get(call)).toMatchObject({ isKnown: false })
    expect(lastOutcome(waiter)).toBe(undefined)
    expect(world.ask(second, { filter: { resource: { space: 'test', name: 'a' } } })).toHaveLength(
      2,
    )

    world.call(second, { kind: 'unlock', call: 99, lock: lock.number })
    world.settle()
    const [granted] = waiter.completions
    expect(granted).toMatchObject({
      outcome: 'granted',
      value: { valid: true, bytes: bytesOf('new') },
    })
    expect(granted?.token ?? 0n).toBeGreaterThan(lock.completions.at(-1)?.token ?? 0n)
  })

  test('when the node of the backup dies, the lock stays as it was', () => {
    const { world, lock } = backUp(master)
    const waiter = world.request(world.session(4), 'a', 'PR', { useValue: true })
    world.kill(2)
    expect(lastOutcome(waiter)).toBe(undefined)
    world.unlock(lock)
    world.settle()
    expect(waiter.completions[0]).toMatchObject({ outcome: 'granted', value: { valid: true } })
  })

  test('when both are given up, others get the lock', () => {
    const { world, lock, second } = backUp(master, 'PR')
    const waiter = world.request(world.session(4), 'a', 'EX')
    world.unlock(lock)
    world.settle()
    expect(outcomes(waiter)).toEqual([])
    world.close(second)
    world.settle()
    expect(outcomes(waiter)).toEqual(['granted EX'])
  })
})

test('a session that is continued gives up its lock, and the backup stays', () => {
  const { world, main, lock, second } = backUp(3)
  const waiter = world.request(world.session(4), 'a', 'EX', { useValue: true })
  const call = world.continue(second, main, TICKET)
  world.settle()
  expect([main.closed, second.answers.get(call)]).toEqual([
    true,
    expect.objectContaining({ isKnown: true }),
  ])
  expect(outcomes(waiter)).toEqual([])
  world.call(second, { kind: 'unlock', call: 99, lock: lock.number })
  world.settle()
  expect(waiter.completions[0]).toMatchObject({ outcome: 'granted', value: { valid: true } })
})

test('the backup of a lock stays one when a third session gets the lock', () => {
  const { world, main, lock, second } = backUp(3)
  const third = world.session(4)
  world.continue(third, main, TICKET)
  world.settle()
  expect([main.closed, third.inherited.size]).toEqual([true, 1])
  world.checkInvariants()
  const waiter = world.request(world.session(1), 'a', 'EX')
  for (const session of [second, third]) {
    expect(outcomes(waiter)).toEqual([])
    world.call(session, { kind: 'unlock', call: 99, lock: lock.number })
    world.settle()
  }
  expect(outcomes(waiter)).toEqual(['granted EX'])
})

test('that backup still does not block its lock when the master has died, too', () => {
  const { world, main, lock } = backUp(3)
  const third = world.session(4)
  world.continue(third, main, TICKET)
  world.settle()
  world.kill(3)
  world.checkInvariants()
  expect(world.ask(third).map((listed) => listed.lock)).toEqual([lock.number])
})

test('a program goes on with a backup that its master has not granted yet', () => {
  const { world, main, lock, second } = withoutBackup()
  world.continue(second, main, TICKET, [lock.number])
  world.cluster.settle(allBut('2>3'))
  world.continue(second, main, TICKET)
  world.settle()
  const [held] = second.process.engine.held()
  expect(held).toMatchObject({ lock: lock.number, granted: 'EX', orphan: false })
})

test('a move ends only after a backup has come whose first lock is gone already', () => {
  const { world, main, lock, second } = withoutBackup()
  const isNoGrant = allBut('3>2')
  world.continue(second, main, TICKET, [lock.number])
  world.cluster.settle(isNoGrant)
  const call = world.continue(second, main, TICKET)
  world.cluster.settle(isNoGrant)
  expect(second.answers.has(call)).toBe(false)
  world.settle()
  expect([second.inherited.has(lock.number), second.answers.has(call)]).toEqual([true, true])
})

test('a lock moves to a session that is just giving its backup back', () => {
  const { world, main, lock, second } = backUp(3)
  second.inherited.clear()
  world.call(second, { kind: 'unlock', call: 99, lock: lock.number })
  world.continue(second, main, TICKET)
  world.cluster.settle(allBut('2>3'))
  world.settle()
  expect(second.inherited.get(lock.number)).toMatchObject({ mode: 'EX' })
})

test('a lock gets no backup while its down-conversion is on its way to the master', () => {
  const { world, main, lock, second } = withoutBackup()
  world.convert(lock, 'PR')
  world.continue(second, main, TICKET, [lock.number])
  world.cluster.settle(allBut('1>3'))
  world.settle()
  expect(second.inherited.size).toBe(0)
  world.continue(second, main, TICKET, [lock.number])
  world.settle()
  expect(second.inherited.get(lock.number)).toMatchObject({ mode: 'PR' })
})

test('the first lock stays until the grant of its backup is heard, so the death of the master loses nothing', () => {
  const { world, main, lock, second } = withoutBackup()
  world.continue(second, main, TICKET, [lock.number])
  world.cluster.settle(allBut('3>2'))
  world.continue(second, main, TICKET)
  world.cluster.settle(allBut('3>2'))
  world.kill(3)
  world.settle()
  expect(second.inherited.get(lock.number)).toMatchObject({ mode: 'EX' })
})

test('a lock gets a backup from the master that has taken over', () => {
  const { world, main, lock, second } = withoutBackup()
  world.convert(lock, 'PR')
  world.kill(3)
  world.continue(second, main, TICKET, [lock.number])
  world.settle()
  expect(second.inherited.get(lock.number)).toMatchObject({ mode: 'PR' })
})

test('a writer that is lost spoils the value, although a backup in its earlier mode is left', () => {
  const { world, main, lock } = backUp(3, 'CR')
  world.convert(lock, 'PW', { useValue: true })
  world.settle()
  expect(lastOutcome(lock)).toBe('granted')
  world.close(main)
  world.settle()
  expect(read(world, 4)).toMatchObject({ outcome: 'granted', valid: false })
})

test('there is no backup without the ticket, or of a lock whose parent has none', () => {
  const { world, main, lock } = backUp(3)
  const above = world.request(main, 'c', 'PR')
  world.settle()
  const below = world.hold(main, 'd', 'PR', { parent: above })
  const heir = world.session(4)
  world.continue(heir, main, 'a guess of somebody else', [lock.number])
  world.continue(heir, main, TICKET, [below.number, 77])
  world.settle()
  expect(heir.inherited.size).toBe(0)
  world.continue(heir, main, TICKET, [below.number, above.number])
  world.settle()
  expect([...heir.inherited.keys()]).toEqual([above.number, below.number])
  const unlock = world.call(heir, { kind: 'unlock', lock: above.number })
  expect(heir.completions.get(unlock)?.code).toBe('children')
})

/** Node 3 masters the resource, node 1 has the lock, and the session on node 2 has nothing yet. */
function withoutBackup(): Play {
  const world = new World({ nodes: 4 })
  world.hold(world.session(3), 'a', 'NL')
  const main = ticketed(world, 1)
  const lock = world.hold(main, 'a', 'EX')
  return { world, main, lock, second: world.session(2) }
}

function written(options: { owner?: string } = {}): Play {
  const world = new World({ nodes: 4 })
  world.hold(world.session(3), 'a', 'NL')
  const main = ticketed(world, 1)
  const lock = world.hold(main, 'a', 'PR', { useValue: true, ...options })
  world.convert(lock, 'EX', { useValue: true })
  world.settle()
  world.convert(lock, 'PR', { useValue: true, value: bytesOf('old') })
  world.settle()
  world.convert(lock, 'EX', { useValue: true })
  world.settle()
  const second = ticketed(world, 2, 'ticket of the second session')
  world.continue(second, main, TICKET, [lock.number])
  world.settle()
  expect(second.inherited.size).toBe(1)
  return { world, main, lock, second }
}

describe.each([true, false])('backup: %s', (isBackup) => {
  test('a restarted node has the same id: nobody gets a lock of its new programs', () => {
    const { world, main, lock, second } = withoutBackup()
    world.continue(second, main, TICKET, isBackup ? [lock.number] : undefined)
    world.cluster.settle(allBut('2>3'))
    world.halt(1)
    world.boot(1)
    const view = world.propose()
    world.installAll(view)
    world.activateAll(view)
    world.cluster.settle(allBut('2>3'))
    const other = world.request(world.session(1), 'a', 'EX')
    world.cluster.settle(allBut('2>3'))
    const before = outcomes(other)
    world.settle()
    expect([before, outcomes(other)]).toEqual([['granted EX'], ['granted EX']])
    expect([...second.inherited.values()]).toEqual([])
  })
})

test('a third session that continues the second one gets the lock', () => {
  const { world, second } = written()
  world.kill(1)
  const third = world.session(4)
  world.continue(third, second, 'ticket of the second session')
  world.settle()
  expect(third.inherited.size).toBe(1)
})

test('two calls for backups that are under way together both end', () => {
  const world = new World({ nodes: 4 })
  world.hold(world.session(3), 'a', 'NL')
  const main = ticketed(world, 1)
  const locks = ['a', 'b', 'c'].map((name) => world.request(main, name, 'EX'))
  world.settle()
  const second = world.session(2)
  const calls = locks.map(({ number }) => world.continue(second, main, TICKET, [number]))
  world.settle()
  expect(calls.map((call) => second.answers.get(call)?.kind)).toEqual(calls.map(() => 'continued'))
})

test('a list has the backup when the first lock has gone', () => {
  const { world, main, second } = written()
  world.close(main)
  world.settle()
  const waiter = world.request(world.session(4), 'a', 'EX')
  world.settle()
  expect(lastOutcome(waiter)).toBe(undefined)
  const holders = world.ask(second).filter(({ granted }) => granted === 'EX')
  expect(holders).toHaveLength(1)
})

test.each([true, false])(
  'a program that loses its lock in EX leaves no valid value (backup: %s)',
  (isBackup) => {
    const { world, main, lock, second } = written()
    const giveBack = (invalidate: boolean): void => {
      world.call(second, { kind: 'unlock', call: 99, lock: lock.number, invalidate })
      world.settle()
    }
    if (!isBackup) giveBack(false)
    world.close(main)
    world.settle()
    if (isBackup) giveBack(true)
    expect(read(world, 4)).toMatchObject({ outcome: 'granted', valid: false })
  },
)

test('a value that was written through the backup stays valid when the stranded first lock goes', () => {
  const { world, main, lock, second } = written()
  world.halt(1)
  world.continue(second, main, TICKET)
  world.call(second, { kind: 'unlock', call: 99, lock: lock.number, value: bytesOf('new') })
  world.settle()
  world.changeView()
  expect(read(world, 4)).toEqual({ outcome: 'granted', valid: true, text: 'new' })
})

test('an unlock through the backup waits until the first node has let go, so others find the lock free', () => {
  const { world, main, lock, second } = written()
  world.continue(second, main, TICKET)
  world.call(second, { kind: 'unlock', call: 99, lock: lock.number, value: bytesOf('new') })
  world.cluster.settle((from, to) => from.id !== 1 && to.id !== 1)
  expect(second.completions.get(99)).toBe(undefined)
  world.settle()
  expect(second.completions.get(99)?.outcome).toBe('unlocked')
  expect(read(world, 4)).toEqual({ outcome: 'granted', valid: true, text: 'new' })
})

test('a value that was written through the backup stays valid when the first session is over', () => {
  const { world, main, lock, second } = written()
  world.continue(second, main, TICKET)
  world.call(second, { kind: 'unlock', call: 99, lock: lock.number, value: bytesOf('new') })
  world.cluster.settle(allBut('3>2'))
  world.settle()
  expect(main.closed).toBe(true)
  expect(second.inherited.size).toBe(1)
  expect(read(world, 4)).toEqual({ outcome: 'granted', valid: true, text: 'new' })
})

test.each([true, false])(
  'the value of an owner survives a continuation (backup: %s)',
  (isBackup) => {
    const { world, main, lock, second } = written({ owner: 'o' })
    const heir = isBackup ? second : world.session(4)
    if (!isBackup) {
      world.call(second, { kind: 'unlock', call: 99, lock: lock.number })
      world.settle()
    }
    world.continue(heir, main, TICKET)
    world.settle()
    world.call(heir, { kind: 'unlock', call: 199, lock: lock.number })
    world.settle()
    expect(read(world, 4)).toEqual({ outcome: 'granted', valid: true, text: 'old' })
  },
)

test('both locks survive their master', () => {
  const { world, lock, second } = written()
  world.kill(3)
  world.checkInvariants()
  const waiter = world.request(world.session(4), 'a', 'EX', { useValue: true })
  world.settle()
  expect(outcomes(waiter)).toEqual([])
  world.call(second, { kind: 'unlock', call: 99, lock: lock.number })
  world.settle()
  expect(outcomes(waiter)).toEqual([])
  world.unlock(lock)
  world.settle()
  expect(waiter.completions[0]).toMatchObject({ outcome: 'granted', value: { valid: true } })
})

test('a program that converts its first lock down breaks no invariant', () => {
  const { world, lock } = written()
  world.convert(lock, 'PR')
  world.settle()
  world.checkInvariants()
  world.kill(3)
  world.checkInvariants()
})
