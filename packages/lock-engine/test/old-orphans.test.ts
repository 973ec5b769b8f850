/** Beyond `backlogFrom`, only its reservation stands for an orphan. It still blocks others, and operators still see it. */
import { describe, expect, test } from 'vitest'
import { defaultLimits } from '../src/index.ts'
import { World } from './harness/world.ts'

const NODES = [1, 2, 3]

function withOrphans(take = (hold) => hold('it'), backlogFrom = 0) {
  const world = new World({ nodes: 3, isRefereed: false, limits: { backlogFrom } })
  const session = world.session(1)
  const engines = NODES.map((id) => world.node(id).engine)
  const [own] = engines
  take((name, options = {}, mode = 'EX') => {
    const lock = world.hold(session, name, mode, { persistent: true, ...options })
    const { claim } = own.reserved.backingOf(session.number, lock.number)
    for (const { reserved } of engines) reserved.add(`p.${lock.number}`, claim, 0)
    return lock
  }, world)
  world.close(session)
  world.settle()
  return {
    world,
    own,
    replace(isChanging = () => false) {
      own.reserved.replaceOldOrphans(isChanging, world.cluster.now)
      world.pass(2 * defaultLimits.idleMs)
    },
    rows: () => engines.reduce((sum, { rowCount }) => sum + rowCount, 0),
    count: () => engines.reduce((sum, engine) => sum + engine.countOrphans(), 0),
    unwanted: () => engines.map(({ reserved }) => [...reserved.unwanted]),
  }
}

test('its name retires, no view brings it back, and a request finds it again', () => {
  const { world, replace, rows } = withOrphans()
  replace()
  world.changeView()
  expect(rows()).toBe(0)
  for (const id of NODES) {
    const rival = world.request(world.session(id), 'it', 'EX', { noQueue: true })
    world.settle()
    expect(rival.completions[0].outcome).toBe('denied')
  }
})

test('it is adopted', () => {
  const { world, replace } = withOrphans()
  replace()
  const adopter = world.adopt(world.session(2), 'it', 'EX')
  world.settle()
  expect(adopter.completions[0].outcome).toBe('granted')
})

test('each query lists it once, also below another lock', () => {
  const { world, replace, rows, count } = withOrphans((hold) =>
    hold('row', { parent: hold('table') }),
  )
  const resource = { space: 'test', name: 'table' }
  const filters = [undefined, { resource }, { resource, below: true }]
  const listed = () => filters.map((filter) => world.ask(world.session(2), { filter }).length)
  expect([listed(), count()]).toEqual([[2, 1, 2], 2])
  replace()
  expect([listed(), count(), rows()]).toEqual([[2, 1, 2], 2, 0])
})

test.each([
  [undefined, 1],
  [1, 1],
  [2, 0],
  [3, 0],
])('a purge of node %s asks %i times for its end', (node, times) => {
  const { world, replace, unwanted } = withOrphans()
  replace()
  world.call(world.session(2), { kind: 'purge', ...(node && { node }) })
  world.settle()
  expect(unwanted().flat()).toHaveLength(times)
})

describe('an orphan stays a full lock', () => {
  test('while it is among the newest', () => {
    const { own, replace, count } = withOrphans((hold) => [...'abc'].map((name) => hold(name)), 2)
    replace()
    expect([own.lockCount, count()]).toEqual([2, 3])
  })

  test('while its reservations are changing', () => {
    const { own, replace } = withOrphans()
    replace(() => true)
    expect(own.lockCount).toBe(1)
    replace()
    expect(own.lockCount).toBe(0)
  })

  test('if its reservation is from before its conversion', () => {
    const { own, replace } = withOrphans((hold, world) => {
      world.convert(hold('it', {}, 'PR'), 'EX', { persistent: true })
      world.settle()
    })
    replace()
    expect(own.lockCount).toBe(1)
  })

  test('if it counts for a quota', () => {
    const { own, replace } = withOrphans((hold, world) => {
      const { number: session } = hold('it').session
      world.node(1).engine.handle({ kind: 'session-quota', session, user: 'u', locksMax: 9 }, 0)
    })
    replace()
    expect(own.lockCount).toBe(1)
  })
})

test('a master that leaves hands over only some values of a backlog, and every name stays blocked', () => {
  const names = [...'abcde']
  const { world, replace } = withOrphans((hold, world) => {
    for (const name of names) {
      const value = Uint8Array.of(7)
      world.convert(hold(name, { useValue: true }), 'EX', {
        useValue: true,
        value,
        persistent: true,
      })
      world.settle()
    }
  }, 2)
  replace()
  world.changeView({ leaving: [1] })
  world.changeView({ members: [2, 3] })
  const adopters = names.map((name) =>
    world.adopt(world.session(2), name, 'EX', { useValue: true }),
  )
  world.settle()
  const ends = adopters.map(({ completions: [{ outcome, value }] }) => [outcome, value.valid])
  expect(ends.map(String).sort()).toEqual(['granted,false', ...Array(4).fill('granted,true')])
})
