/** A persistent lock and its backup leave one orphan, and only when the program can use neither of them. */
import { describe, expect, test } from 'vitest'
import type { LockMode } from '../src/model/messages.ts'
import { keyOf } from '../src/model/resource-key.ts'
import { noteOf } from '../src/remastering/move.ts'
import { allBut } from './harness/cluster.ts'
import { type Play, TICKET, ticketed } from './harness/tickets.ts'
import { bytesOf, lastOutcome, outcomes, textOf, type ViewOptions, World } from './harness/world.ts'

/** Node `master` masters the resource, node 1 has the lock, and node 2 asks for its backup. */
function askForBackup(master: number, mode: LockMode = 'EX'): Play {
  const world = new World({ nodes: 4, checksEachStep: true })
  const first = world.hold(world.session(master), 'a', 'NL')
  const main = ticketed(world, 1)
  const lock = world.hold(main, 'a', mode, { persistent: true })
  world.unlock(first)
  const second = ticketed(world, 2)
  world.continue(second, main, TICKET, [lock.number])
  return { world, main, lock, second }
}

function backUp(master: number, mode?: LockMode): Play {
  const play = askForBackup(master, mode)
  play.world.settle()
  expect(play.second.inherited.size).toBe(1)
  return play
}

/** Node 3 has granted the backup, and that grant is on its way. */
function grantBackup(): Play {
  const play = askForBackup(3)
  sendGrant(play.world, 2)
  return play
}

/** Delivers messages until a grant of node 3 is on its way to that node. */
function sendGrant({ cluster }: World, to: number): void {
  while (!cluster.underWay(3, to).map(kindOf).includes('granted'))
    expect(cluster.deliverOne()).toBe(true)
}

function kindOf(message: unknown): string {
  return (message as { readonly kind: string } | undefined)?.kind ?? ''
}

/** Whether each listed lock is an orphan, and how two adoptions end. */
function look(world: World, mode: LockMode = 'EX'): unknown {
  const session = world.session(4)
  const orphans = world.ask(session).map(({ orphan = false }) => orphan)
  const adoptions = [world.adopt(session, 'a', mode), world.adopt(session, 'a', mode)]
  world.settle()
  return { orphans, adoptions: adoptions.map(lastOutcome) }
}

const held = { orphans: [false], adoptions: ['not-found', 'not-found'] }
const oneOrphan = { orphans: [true], adoptions: ['granted', 'not-found'] }

function move(from: number, to: number): ViewOptions {
  return { notes: [noteOf({ key: keyOf({ space: 'test', name: 'a' }), from, to })] }
}

function leaveInOrder(world: World, node: number): void {
  world.changeView({ leaving: [node] })
  world.changeView({ without: [node] })
  world.halt(node)
}

describe.each([1, 2, 3])('the master is on node %i', (master) => {
  test.each(['main', 'second'] as const)('the %s session ends first', (name) => {
    const play = backUp(master)
    const { world, main, second } = play
    world.close(play[name])
    world.settle()
    expect(look(world)).toEqual(held)
    world.close(name === 'main' ? second : main)
    world.settle()
    expect(look(world)).toEqual(oneOrphan)
  })

  test('the lock survives its node, and is still persistent', () => {
    const { world, main, second } = backUp(master)
    world.kill(1)
    world.continue(second, main, TICKET)
    expect(look(world)).toEqual(held)
    world.close(second)
    world.settle()
    expect(look(world)).toEqual(oneOrphan)
  })

  test('the program goes on after its first session has ended, and its unlock leaves nothing', () => {
    const { world, main, lock, second } = backUp(master)
    world.close(main)
    world.settle()
    world.continue(second, main, TICKET)
    expect(look(world)).toEqual(held)
    world.call(second, { kind: 'unlock', lock: lock.number })
    world.settle()
    expect(world.ask(second)).toEqual([])
  })

  test('the orphan can be adopted when the node of its backup has died', () => {
    const { world, main } = backUp(master)
    world.close(main)
    world.settle()
    world.kill(2)
    expect(look(world)).toEqual(oneOrphan)
  })

  test('the orphan stays when its node leaves in order before the backup has ended', () => {
    const { world, main, second } = backUp(master)
    world.close(main)
    leaveInOrder(world, 1)
    expect(look(world)).toEqual(held)
    world.close(second)
    world.settle()
    expect(look(world)).toEqual(oneOrphan)
  })
})

/** The view lacks the node at once, and its last messages do not arrive. */
function leaveAtOnce(world: World, node: number): void {
  world.halt(node, { mute: true })
  world.changeView()
}

describe.each(['EX', 'PR'] as const)(
  'a new master has the orphan in %s of a node that has left',
  (mode) => {
    test('nobody adopts the orphan before its backup has ended', () => {
      const { world, main, second } = backUp(3, mode)
      world.close(main)
      leaveInOrder(world, 1)
      leaveInOrder(world, 3)
      world.changeView({ leaving: [4] })
      world.changeView()
      expect(look(world, mode)).toEqual(held)
      world.close(second)
      world.settle()
      expect(look(world, mode)).toEqual(oneOrphan)
    })

    test('a backup in use finds the orphan', () => {
      const { world, main, second } = backUp(3, mode)
      world.close(main)
      leaveInOrder(world, 1)
      world.continue(second, main, TICKET)
      world.cluster.settle(allBut('2>3'))
      world.changeView({ leaving: [3] })
      expect(look(world, mode)).toEqual(held)
    })

    test('an unlock that the former master has not heard frees the orphan', () => {
      const { world, main, lock, second } = backUp(3, mode)
      world.close(main)
      leaveInOrder(world, 1)
      world.continue(second, main, TICKET)
      world.call(second, { kind: 'unlock', lock: lock.number })
      world.changeView({ leaving: [3] })
      expect(world.ask(second)).toEqual([])
    })

    test('a third session that has inherited the backup finds the orphan', () => {
      const { world, main, second } = backUp(3, mode)
      world.close(main)
      leaveInOrder(world, 1)
      const third = world.session(4)
      world.continue(third, second, TICKET)
      while (third.inherited.size === 0) expect(world.cluster.deliverOne()).toBe(true)
      world.changeView({ leaving: [3] })
      expect(look(world, mode)).toEqual(held)
    })
  },
)

describe('the program goes on with a backup whose grant is on its way', () => {
  test('the end of that session leaves an orphan that can be adopted', () => {
    const { world, main, second } = grantBackup()
    world.continue(second, main, TICKET)
    world.close(second)
    world.close(main)
    world.cluster.settle(allBut('3>2'))
    world.settle()
    expect(look(world)).toEqual(oneOrphan)
  })

  test('the unlock leaves nothing, although the first node has left meanwhile', () => {
    const { world, main, lock, second } = grantBackup()
    world.continue(second, main, TICKET)
    world.close(main)
    for (const change of [{ leaving: [1] }, { without: [1] }]) {
      const view = world.propose(change)
      world.installAll(view)
      world.activateAll(view)
      world.cluster.settle(allBut('3>2'))
    }
    world.halt(1)
    world.settle()
    world.call(second, { kind: 'unlock', lock: lock.number })
    world.settle()
    expect(world.ask(second)).toEqual([])
  })
})

test('the backup of an unlocked lock is no orphan when its node leaves', () => {
  const { world, lock, second } = backUp(3)
  world.changeView({ leaving: [2] })
  world.unlock(lock)
  world.settle()
  world.close(second)
  leaveAtOnce(world, 2)
  expect(world.ask(world.session(4))).toEqual([])
})

test.each([true, false])(
  'a used backup stays as an orphan when its node leaves before the first lock has gone (unlocked: %s)',
  (isUnlocked) => {
    const { world, main, lock, second } = backUp(3)
    world.changeView({ leaving: [2] })
    world.close(main)
    world.continue(second, main, TICKET)
    if (isUnlocked) world.call(second, { kind: 'unlock', lock: lock.number })
    world.close(second)
    world.cluster.settle(allBut('3>1'))
    leaveAtOnce(world, 2)
    const nothing = { orphans: [], adoptions: ['not-found', 'not-found'] }
    expect(look(world)).toEqual(isUnlocked ? nothing : oneOrphan)
  },
)

test('a third session inherits an unused backup, and a new master finds one lock', () => {
  const { world, main, second } = backUp(3)
  world.close(main)
  world.settle()
  const third = world.session(4)
  world.continue(third, second, TICKET)
  world.cluster.settle(allBut('3>1'))
  world.kill(3)
  expect(third.inherited.size).toBe(1)
  expect(look(world)).toEqual(held)
})

test('a third session inherits an unused backup by a repeated grant, and the first lock goes', () => {
  const { world, main, second } = backUp(3)
  world.close(main)
  world.settle()
  const third = world.session(4)
  world.continue(third, second, TICKET)
  sendGrant(world, 4)
  world.kill(2)
  world.close(third)
  world.settle()
  expect(look(world)).toEqual(oneOrphan)
})

test('the last node saves the orphan of a node that has left, although it has the backup', () => {
  const { world, main, second } = backUp(2)
  world.close(main)
  for (const node of [1, 3, 4]) leaveInOrder(world, node)
  const saved = [...world.node(2).engine.save([second.number], { withOrphans: true }).values()]
  expect(saved).toMatchObject([{ locks: [{ mode: 'EX', persistent: true }] }])
})

test('a lock moves twice, and its master dies together with the node in between', () => {
  const { world, main, second } = grantBackup()
  const third = world.session(4)
  world.continue(second, main, TICKET)
  world.close(main)
  world.continue(third, second, TICKET)
  world.cluster.settle(allBut('3>1', '3>2'))
  world.cluster.settle(allBut('3>1'))
  for (const node of [2, 3]) world.halt(node, { mute: true })
  world.changeView()
  expect(look(world)).toEqual(third.inherited.size === 1 ? held : oneOrphan)
})

test('the heir of a backup learns the new name of the orphan from its master', () => {
  const { world, main, second } = backUp(3)
  world.close(main)
  leaveInOrder(world, 1)
  world.changeView({ leaving: [3], ...move(3, 2) })
  const third = world.session(4)
  world.continue(third, second, TICKET)
  world.cluster.settle(allBut('2>3'))
  world.halt(2, { mute: true })
  world.changeView({ leaving: [3] })
  expect(look(world)).toEqual(held)
})

test('a new master joins the parent of an orphan with its backup, too', () => {
  const world = new World({ nodes: 4, checksEachStep: true })
  world.hold(world.session(3), 'a', 'NL')
  const [main, second] = [ticketed(world, 1), world.session(2)]
  const parent = world.hold(main, 'a', 'CR')
  const child = world.hold(main, 'b', 'PR', { parent, persistent: true })
  world.continue(second, main, TICKET, [parent.number, child.number])
  world.settle()
  world.close(main)
  for (const node of [1, 3]) leaveInOrder(world, node)
  world.continue(second, main, TICKET)
  world.call(second, { kind: 'unlock', lock: parent.number, subtree: 'with' })
  world.settle()
  expect(world.ask(second)).toEqual([])
})

test('an heir of an unused backup waits until both former holders have let go', () => {
  const { world, main, second } = backUp(3)
  world.close(main)
  const third = world.session(4)
  world.continue(third, second, TICKET)
  sendGrant(world, 4)
  world.close(third)
  world.cluster.settle(allBut('3>2'))
  const early = world.adopt(world.session(4), 'a', 'EX')
  world.cluster.settle(allBut('3>2'))
  expect(lastOutcome(early)).toBe('not-found')
  world.settle()
  expect(look(world)).toEqual(oneOrphan)
})

test('a new master gives a forgotten backup to the last heir of its partner', () => {
  const { world, main } = backUp(3)
  const [heir, last] = [ticketed(world, 4), world.session(1)]
  world.continue(heir, main, TICKET)
  world.settle()
  world.continue(last, heir, TICKET)
  while (last.inherited.size === 0) expect(world.cluster.deliverOne()).toBe(true)
  world.changeView({ leaving: [3] })
  expect(look(world)).toEqual(held)
})

describe.each(['EX', 'PR'] as const)('an orphan in %s is adopted while its node leaves', (mode) => {
  test.each([
    ['has not heard its grant', '3>2', false, held],
    ['has not confirmed its grant', '2>3', false, held],
    ['has unlocked', '2>3', true, { orphans: [], adoptions: ['not-found', 'not-found'] }],
  ] as const)('the master changes, and the adopter %s', (_, slow, unlocks, left) => {
    const { world, main, second } = backUp(3, mode)
    for (const session of [main, second]) world.close(session)
    world.changeView({ leaving: [1] })
    const adopter = world.adopt(world.session(2), 'a', mode)
    sendGrant(world, 2)
    world.cluster.settle(allBut(slow))
    if (unlocks) world.unlock(adopter)
    world.halt(1)
    const view = world.propose()
    world.installAll(view)
    world.activateAll(view)
    world.cluster.settle(allBut(slow))
    world.changeView({ leaving: [3] })
    expect(adopter.completions[0]?.outcome).toBe('granted')
    expect(look(world, mode)).toEqual(left)
  })
})

test('the unlock by the heir of a backup frees the orphan that names the backup', () => {
  const { world, main, lock, second } = backUp(3, 'PR')
  world.close(main)
  leaveInOrder(world, 1)
  const third = world.session(2)
  world.continue(third, second, TICKET)
  while (third.inherited.size === 0) expect(world.cluster.deliverOne()).toBe(true)
  world.call(third, { kind: 'unlock', lock: lock.number })
  world.close(second)
  world.changeView({ leaving: [3] })
  expect(world.ask(third)).toEqual([])
})

test('a late grant names an orphan whose number a restarted node has given to another lock', () => {
  const world = new World({ nodes: 4, checksEachStep: true })
  for (const node of [3, 2]) world.hold(world.session(node), 'a', 'NL')
  world.close(world.hold(world.session(1), 'a', 'EX', { persistent: true }).session)
  world.settle()
  const adopter = world.adopt(world.session(2), 'a', 'EX')
  sendGrant(world, 2)
  world.halt(1)
  world.boot(1)
  world.changeView()
  const waiter = world.request(world.session(1), 'a', 'EX')
  world.settle()
  world.changeView({ leaving: [3] })
  world.unlock(adopter)
  world.settle()
  expect([adopter, waiter].map(lastOutcome)).toEqual(['unlocked', 'granted'])
})

test('the orphan can be adopted when the node of its backup dies before it repeats its unlock', () => {
  const { world, main, lock, second } = backUp(3)
  world.hold(world.session(2), 'a', 'NL')
  world.call(second, { kind: 'unlock', lock: lock.number })
  const view = world.propose(move(3, 4))
  world.installAll(view)
  world.activateAll(view)
  world.cluster.settle(allBut('2>4'))
  while (!world.node(4).open) world.cluster.deliver('2>4')
  world.halt(2, { mute: true })
  world.changeView()
  world.close(main)
  world.settle()
  expect(look(world)).toEqual(oneOrphan)
})

test('an orphan lets go when a former master tells it late of the end of its adopter', () => {
  const { world, main, lock, second } = backUp(3)
  world.close(main)
  leaveInOrder(world, 1)
  world.continue(second, main, TICKET)
  world.call(second, { kind: 'unlock', lock: lock.number })
  for (const change of [move(3, 4), move(4, 2)]) {
    const view = world.propose(change)
    world.installAll(view)
    world.activateAll(view)
    world.cluster.settle(allBut('2>3', '4>3'))
  }
  world.settle()
  expect(world.ask(second)).toEqual([])
})

test('a forgotten backup has one partner at a new master, although two locks name it', () => {
  const { world, main, second } = backUp(3)
  world.changeView({ leaving: [4] })
  const heir = world.session(4)
  world.continue(heir, main, TICKET)
  while (heir.inherited.size === 0) expect(world.cluster.deliverOne()).toBe(true)
  world.close(heir)
  world.halt(4)
  for (const change of [{}, move(3, 3)]) {
    const view = world.propose(change)
    world.installAll(view)
    world.activateAll(view)
  }
  world.settle()
  for (const session of [main, second]) world.close(session)
  world.settle()
  world.boot(4)
  world.changeView()
  expect(look(world)).toEqual(oneOrphan)
})

test('the unlock of an adopter ends with the former holder, although a try has run the due pass', () => {
  const world = new World({ nodes: 5, checksEachStep: true })
  world.hold(world.session(3), 'a', 'NL')
  world.close(world.hold(world.session(1), 'a', 'EX', { persistent: true }).session)
  world.settle()
  world.request(world.session(4), 'a', 'EX', { noQueue: true })
  const view = world.propose(move(3, 4))
  world.installAll(view)
  world.activateAll(view)
  const adopter = world.adopt(world.session(2), 'a', 'EX')
  const isSlow = (message: unknown): boolean => /master-is|adopted/.test(kindOf(message))
  const settle = (): void =>
    world.cluster.settle(
      ({ id: from }, { id: to }) => to === 2 || !isSlow(world.cluster.underWay(from, to)[0]),
    )
  settle()
  world.unlock(adopter)
  settle()
  world.kill(1)
  expect(outcomes(adopter)).toEqual(['granted EX', 'unlocked'])
})

test('a backup whose unlock is in flight does not take the place of the next backup', () => {
  const { world, main, lock, second } = backUp(3)
  world.hold(world.session(2), 'a', 'NL')
  world.call(second, { kind: 'unlock', lock: lock.number })
  const next = world.session(4)
  world.continue(next, main, TICKET, [lock.number])
  world.cluster.deliver('2>3')
  world.cluster.settle(allBut('3>2'))
  world.changeView(move(3, 4))
  world.close(main)
  world.continue(next, main, TICKET)
  world.settle()
  expect(look(world)).toEqual({ ...held, orphans: [false, false] })
})

describe('an adopter asks for a backup before the holder of the orphan has let go', () => {
  const slow = allBut('3>1')

  function adoptOn(node: number): Play {
    const world = new World({ nodes: 5, onStep: ({ engine }) => engine.checkInvariants() })
    world.hold(world.session(3), 'a', 'NL')
    const orphan = world.hold(world.session(1), 'a', 'EX', { persistent: true })
    world.convert(orphan, 'EX', { useValue: true, value: bytesOf('old') })
    world.settle()
    world.close(orphan.session)
    world.settle()
    const [main, second] = [ticketed(world, node), world.session(2)]
    const lock = world.adopt(main, 'a', 'EX')
    world.cluster.settle(slow)
    world.continue(second, main, TICKET, [lock.number])
    world.cluster.settle(slow)
    return { world, main, lock, second }
  }

  test('the next call gets the backup', () => {
    const { world, main, lock, second } = adoptOn(4)
    world.settle()
    world.continue(second, main, TICKET, [lock.number])
    world.settle()
    expect(second.inherited.size).toBe(1)
  })

  test.each([3, 4])(
    'the lock is there once when the master dies with the adopter on node %i',
    (node) => {
      const { world, main, second } = adoptOn(node)
      world.continue(second, main, TICKET)
      world.cluster.settle(slow)
      for (const id of [node, 3]) world.halt(id, { mute: true })
      world.changeView()
      world.boot(4)
      world.changeView()
      expect(look(world)).toEqual(second.inherited.size === 1 ? held : oneOrphan)
    },
  )

  test('the value of the orphan is not valid after a later write', () => {
    const { world, main, lock, second } = adoptOn(4)
    world.continue(second, main, TICKET)
    world.cluster.settle(slow)
    world.halt(4, { mute: true })
    const view = world.propose()
    world.installAll(view)
    world.activateAll(view)
    const write = world.call(second, { kind: 'unlock', lock: lock.number, value: bytesOf('new') })
    world.cluster.settle(slow)
    const isWritten = second.completions.get(write)?.outcome === 'unlocked'
    world.halt(3, { mute: true })
    world.changeView()
    const reader = world.request(world.session(5), 'a', 'NL', { useValue: true })
    world.settle()
    const { valid, bytes } = reader.completions[0]?.value ?? {}
    expect({ isWritten, valid, text: textOf(bytes) }).not.toEqual({
      isWritten: true,
      valid: true,
      text: 'old',
    })
  })
})
