/** Names whose directory node changes with the view. */
import { expect, test } from 'vitest'
import { nameIndexedBy, Race } from './race.ts'

/**
 * Node 1, master and directory node, is lost. Node 2 takes over, but what the holder of EX, node 3,
 * tells it is slow. Before it comes, node 5 joins and is to index the name.
 */
function raceOfSlowRecord(): Race {
  const name = nameIndexedBy([[1, 2, 3, 4], 1], [[2, 3, 4], 2], [[2, 3, 4, 5], 5])
  const race = new Race({ nodes: [1, 2, 3, 4], later: [5], name })
  race.hold(1, 1, 'NL')
  race.hold(3, 1, 'EX')
  race.die(1)
  const second = race.nextView({ members: [2, 3, 4] })
  race.install(second)
  race.settle('3>2')
  race.activate(second)
  race.settle('3>2')
  return race
}

/** Node 4 waits behind node 3 at the only master, and gets the lock when node 3 gives it up. */
function expectOneMaster(race: Race, request: number): void {
  expect(race.outcome(request)).toBeUndefined()
  expect(race.holders()).toEqual(['3 EX'])
  expect(race.copies()).toEqual(['2: 3 EX granted', '2: 4 EX waiting'])
  race.release(3, 1)
  expect(race.outcome(request)).toBe('granted')
  expect(race.copies()).toEqual(['2: 4 EX granted'])
}

test('a directory part that moves knows of a takeover that the new master has not heard of', () => {
  const race = raceOfSlowRecord()
  race.change({ members: [2, 3, 4, 5] })
  const request = race.request(4, 1, 'EX')
  race.settle()
  expectOneMaster(race, request)
})

test('a master that has not heard of its takeover yet does not disown the name', () => {
  const race = raceOfSlowRecord()
  const third = race.nextView({ members: [2, 3, 4, 5] })
  race.install(third)
  race.settle('3>2')
  // Node 5 knows from the holder that node 2 is the master; node 2 itself does not know yet.
  const request = race.request(4, 1, 'EX')
  race.settle('3>2')
  race.settle()
  race.activate(third)
  race.settle()
  race.cluster.pass(1_000)
  expectOneMaster(race, request)
})

test('a directory entry that is out of date does not make a name unusable', () => {
  const name = nameIndexedBy([[1, 2, 3], 2], [[1, 2, 3, 4], 4])
  const race = new Race({ nodes: [1, 2, 3], later: [4], name })
  race.hold(1, 1, 'EX')
  race.release(1, 1)

  // Node 4 indexes the name in a view that node 2 does not see. Node 1 gives the name up there.
  const unseen = race.nextView({ members: [1, 2, 3, 4] })
  race.install(unseen, [1, 3, 4])
  race.settle()
  race.cluster.pass(11_000)
  race.die(4)

  // Node 2 indexes the name again, and still has an entry that says node 1.
  race.change({ members: [1, 2, 3], knowsLastActive: false })
  const sent = race.cluster.sent
  const request = race.request(3, 1, 'EX')
  race.cluster.pass(60_000)
  expect(race.outcome(request)).toBe('granted')
  expect(race.holders()).toEqual(['3 EX'])
  expect(race.cluster.sent - sent).toBeLessThan(20)
})
test.each(['lone', 'shared'])(
  'a master that has become the directory node of its name knows who masters it next, of a %s lock',
  (kind) => {
    const name = nameIndexedBy([[1, 2], 2], [[1, 3], 1])
    const race = new Race({ nodes: [1, 2], later: [3], name })
    race.hold(1, 1, 'CR')
    race.die(2)
    race.change({ members: [1, 3] })
    if (kind === 'shared') race.request(3, 1, 'NL')
    race.settle()
    race.release(1, 1)
    race.change({ members: [1, 3], moves: [[1, 3]] })
    race.hold(3, 2, 'EX')
    const waiter = race.request(1, 2, 'EX')
    race.settle()
    expect(race.outcome(waiter)).toBeUndefined()
    race.release(3, 2)
    expect(race.outcome(waiter)).toBe('granted')
  },
)
