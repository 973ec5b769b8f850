/** A session goes on with its locks when its connection ends, or its node leaves or dies. */
import { expect, test } from 'vitest'
import { MachineCluster } from './cluster.ts'
import { Program } from './program.ts'

/** A program on n1 holds a lock, and one on n3 waits for it. */
function held(next: string, cluster = new MachineCluster().ready()) {
  const holder = new Program(cluster, ['n1', next])
  const waiter = new Program(cluster, ['n3'])
  holder.take(1, 'job')
  const asked = waiter.request(1, 'job')
  cluster.run(100)
  return { cluster, holder, waiter, isGivenOn: () => waiter.answer(asked) !== undefined }
}

/** What the nodes have counted as lost. */
function losses({ nodes }: MachineCluster) {
  const facts = [...nodes.values()].flatMap(({ facts }) => facts.map(({ fact }) => fact))
  return facts.filter(({ kind }) => kind === 'locks-lost')
}

test('a proof of death frees the lock at once, also after the end of the connection', () => {
  const { cluster, holder, isGivenOn } = held('n2')
  const { session } = holder.at
  holder.isFrozen = true
  holder.cut()
  cluster.run(500)
  expect(isGivenOn()).toBe(false)
  cluster.give('n1', { kind: 'session-gone', session, isDead: true })
  expect(cluster.runUntil(isGivenOn)).toBeLessThan(30)
})

test('without one the lock is kept for as long as its program may trust it', () => {
  const { cluster, holder, isGivenOn } = held('n2')
  holder.call({ kind: 'ping', sent: 0 })
  holder.isFrozen = true
  holder.cut()
  expect(cluster.runUntil(isGivenOn)).toBeLessThan(3_000)
  expect(cluster.now).toBeGreaterThan(holder.trustedUntil)
})

test.each(['n1', 'n2'])('the session goes on at %s, and repeats its unanswered call', (next) => {
  const { cluster, holder, isGivenOn } = held(next)
  const unheard = holder.request(2, 'unheard', { useValue: true })
  holder.cut()
  expect(holder.await(unheard)).toMatchObject({ outcome: 'granted', value: { valid: true } })
  cluster.run(5_000)
  expect([holder.moves, isGivenOn(), losses(cluster)]).toEqual([1, false, []])
  holder.call({ kind: 'unlock', lock: 1 })
  expect(cluster.runUntil(isGivenOn)).toBeLessThan(30)
})

test('a node leaves as soon as its sessions have moved, and counts no lock as lost', () => {
  const { cluster, holder, isGivenOn } = held('n2')
  cluster.give('n1', { kind: 'leave' })
  expect(cluster.untilStopped('n1')).toBeLessThan(900)
  cluster.run(5_000)
  expect([holder.moves, isGivenOn(), losses(cluster)]).toEqual([1, false, []])
})

test('a node that loses its lease does not count the locks that go on elsewhere', () => {
  const { cluster, holder, isGivenOn } = held('n2')
  cluster.cut('n1')
  cluster.run(8_000)
  expect([holder.moves, isGivenOn(), losses(cluster)]).toEqual([1, false, []])
})

test.each([
  [300, [{ kind: 'locks-lost', why: 'authority-lost', count: 1 }]],
  [2_000, []],
])('a program closes %i ms before the lease of its node expires: %j', (leftMs, lost) => {
  const { cluster, holder } = held('n1')
  const { membership } = cluster.machine('n1')
  cluster.cut('n1')
  cluster.runUntil(() => membership.leaseRemaining(cluster.now) < leftMs)
  holder.call({ kind: 'close' })
  cluster.run(8_000)
  expect(losses(cluster)).toEqual(lost)
})

test.each([
  [true, [{ kind: 'locks-lost', why: 'session-expired', count: 1 }]],
  [false, []],
])('a program closes with isLoss %s: %j', (isLoss, lost) => {
  const { cluster, holder } = held('n1')
  holder.call({ kind: 'close', isLoss })
  cluster.run(2_000)
  expect(losses(cluster)).toEqual(lost)
})

test('the locks of a program that stays silent count as lost', () => {
  const { cluster, holder, isGivenOn } = held('n2')
  holder.isFrozen = true
  cluster.runUntil(isGivenOn)
  expect(losses(cluster)).toEqual([{ kind: 'locks-lost', why: 'session-expired', count: 1 }])
})

test.each([0, 10, 20, 30, 40])(
  'a program that hangs %i ms into its move leaves its persistent lock and the lock above it as orphans',
  (afterMs) => {
    const cluster = new MachineCluster().ready()
    const program = new Program(cluster, ['n1', 'n2'])
    program.take(1, 'top')
    program.take(2, 'lasting', { persistent: true, parent: 1 })
    program.take(3, 'plain', { parent: 2 })
    program.take(4, 'beside', { parent: 1 })
    program.cut()
    cluster.run(afterMs)
    program.isFrozen = true
    cluster.run(5_000)
    const left = [...cluster.nodes.values()].flatMap(({ machine }) => machine.engine.locks(10))
    expect(left.map(({ resource, orphan }) => [resource.name, orphan]).sort()).toEqual([
      ['lasting', true],
      ['top', true],
    ])
  },
)

test('a session that an operator revokes by its id goes on nowhere', () => {
  const { cluster, holder, waiter, isGivenOn } = held('n2')
  holder.isFrozen = true
  holder.cut()
  const revoke = waiter.call({ kind: 'revoke', target: holder.id?.slice(0, 8) })
  expect(waiter.await(revoke)).toMatchObject({ kind: 'revoked' })
  holder.isFrozen = false
  cluster.runUntil(isGivenOn)
  expect(holder.events).toContainEqual(expect.objectContaining({ reason: 'revoked' }))
  expect(holder.moves).toBe(0)
})
