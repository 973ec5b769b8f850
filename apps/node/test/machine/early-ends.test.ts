/** The saved state of a single node outlives a start that ends early, and nothing that has ended comes back (K6). */
import { describe, expect, test } from 'vitest'
import { replay } from '../../src/machine/reservations/log/log.ts'
import { MachineCluster, named, type StartOptions } from './cluster.ts'
import { Program } from './program.ts'

const ALL = ['estate', 'job/ran', 'orphan', 'ticket']

/** The node has saved a ticket, a marker, an orphan, and the persistent lock of a program that hangs. */
function saved(forMs = 3_600_000) {
  const cluster = new MachineCluster(['n1']).ready()
  const giver = cluster.session('n1')
  cluster.take('n1', giver, 1, 'ticket')
  cluster.take('n1', giver, 2, { ...named('job/ran'), range: { start: 1n, end: 2n } })
  cluster.take('n1', giver, 3, { ...named('orphan'), persistent: true })
  const reserve = { kind: 'reserve', space: 'test' } as const
  cluster.call('n1', giver, { ...reserve, id: 'r.ticket', held: 1, forMs, isMarker: false })
  cluster.call('n1', giver, { ...reserve, id: 'r.marker', held: 2, forMs: 1e7, isMarker: true })
  cluster.call('n1', giver, { kind: 'close' })
  const holder = new Program(cluster, ['n1'])
  holder.take(1, 'estate', { persistent: true })
  cluster.give('n1', { kind: 'leave', timeOfDay: 0 })
  cluster.untilStopped('n1')
  holder.isFrozen = true
  return { cluster, holder }
}

function restart(cluster: MachineCluster, options: StartOptions = {}): void {
  cluster.crash('n1')
  // The answers of its disk go nowhere.
  cluster.run(cluster.diskMs + 1)
  cluster.start('n1', { record: cluster.records.get('n1'), ...options })
}

const recover = (cluster: MachineCluster): number =>
  cluster.runUntil(
    () => cluster.nodes.get('n1')?.facts.some(({ fact }) => fact.kind === 'recovered') === true,
  )

/** The names that are busy after a crash and an ordinary start. */
function leftAfterCrash(cluster: MachineCluster, names = ALL): readonly string[] {
  cluster.diskMs = 0
  restart(cluster)
  recover(cluster)
  const session = cluster.session('n1')
  const calls = names.map((name, at) =>
    cluster.request('n1', session, at + 1, { ...named(name), noQueue: true }),
  )
  cluster.run(100)
  return names.filter((_, at) => cluster.completion('n1', session, calls[at])?.outcome === 'denied')
}

describe('all is there after a start that', () => {
  test.each([0, 499, 503, 507, 600, 9_999, 10_003, 12_000])('is killed after %i ms', (ms) => {
    const { cluster } = saved()
    cluster.diskMs = 2
    restart(cluster)
    cluster.session('n1')
    cluster.run(ms)
    expect(leftAfterCrash(cluster)).toEqual(ALL)
  })

  test.each([0, 499, 503, 600, 9_999, 12_000])('is stopped after %i ms', (ms) => {
    const { cluster } = saved()
    cluster.diskMs = 2
    restart(cluster)
    cluster.run(ms)
    cluster.give('n1', { kind: 'leave' })
    cluster.untilStopped('n1')
    expect(leftAfterCrash(cluster)).toEqual(ALL)
  })

  test('is frozen for longer than it waits for sessions', () => {
    const { cluster } = saved()
    restart(cluster)
    cluster.now += 11_000
    recover(cluster)
    expect(leftAfterCrash(cluster)).toEqual(ALL)
  })

  test('has served other locks', () => {
    const { cluster } = saved()
    restart(cluster)
    recover(cluster)
    cluster.take('n1', cluster.session('n1'), 1, 'other')
    expect(leftAfterCrash(cluster)).toEqual(ALL)
  })
})

test('the restart file of another cluster on the port costs no ticket, marker or orphan', () => {
  const { cluster } = saved()
  restart(cluster, { markedAt: 60_000 })
  expect(recover(cluster)).toBeGreaterThanOrEqual(10_000)
  expect(leftAfterCrash(cluster)).toEqual(ALL)
})

test('saved state that this release cannot read outlives a start that ends early', () => {
  const { cluster } = saved()
  restart(cluster, { record: { ...Object(cluster.records.get('n1')), saved: { format: 99 } } })
  cluster.run(1_000)
  expect(cluster.records.get('n1')).toMatchObject({ saved: { format: 99 } })
})

test('a ticket that has expired does not come back', () => {
  const { cluster } = saved(15_000)
  restart(cluster)
  cluster.run(16_000)
  expect(leftAfterCrash(cluster)).toEqual(['estate', 'job/ran', 'orphan'])
})

test('a persistent lock that its program has unlocked does not come back', () => {
  const { cluster, holder } = saved()
  restart(cluster)
  holder.isFrozen = false
  expect(holder.await(holder.call({ kind: 'unlock', lock: 1 }))?.outcome).toBe('unlocked')
  holder.isFrozen = true
  expect(leftAfterCrash(cluster)).toEqual(['job/ran', 'orphan', 'ticket'])
})

test('a node that cannot remove an orphan from its disk halts, and does not answer', () => {
  const { cluster } = saved()
  restart(cluster)
  recover(cluster)
  const session = cluster.session('n1')
  cluster.run(10)
  cluster.diskMs = 60_000
  const call = cluster.call('n1', session, { kind: 'purge' })
  cluster.give('n1', { kind: 'store-failed', write: -3, reason: 'the disk is full' })
  expect([cluster.machine('n1').stopped, cluster.answer('n1', session, call)]).toEqual([
    true,
    undefined,
  ])
})

test('a session ends with the lease of its node, while the disk still removes an orphan', () => {
  const { cluster } = saved()
  restart(cluster)
  recover(cluster)
  const session = cluster.session('n1')
  cluster.run(10)
  cluster.diskMs = 60_000
  cluster.call('n1', session, { kind: 'purge' })
  const call = cluster.request('n1', session, 1, 'other')
  cluster.runUntil(() => cluster.kindsHeard('n1', session).includes('closed'))
  cluster.run(70_000)
  expect(cluster.completion('n1', session, call)).toBeUndefined()
})

test('a second node joins a node that has restored tickets, and the saved state leaves the disk', () => {
  const { cluster } = saved()
  restart(cluster)
  recover(cluster)
  cluster.start('n2')
  cluster.runUntil(() => cluster.machine('n2').reservationCount === ALL.length)
  expect(cluster.records.get('n1')).not.toHaveProperty('saved')
})

test('a ticket that was saved as an orphan joins the log, and a crash does not revive it', () => {
  const { cluster } = saved()
  const record = Object(cluster.records.get('n1'))
  const terms = { lock: 1, mode: 'EX', useValue: false, notify: false }
  const handOver = { id: 'old', forMs: 600_000 }
  const ticket = { ...terms, resource: { space: 'test', name: 'old-ticket' }, handOver }
  const orphans = [...record.saved.orphans, { locks: [ticket] }]
  restart(cluster, { record: { ...record, saved: { ...record.saved, format: 3, orphans } } })
  recover(cluster)
  const names = [...ALL, 'old-ticket']
  expect(leftAfterCrash(cluster, names)).toEqual(names)
  const session = cluster.session('n1')
  const end = { kind: 'unreserve', space: 'test', id: 'old', nonce: 'n' } as const
  const call = cluster.call('n1', session, end)
  cluster.runUntil(() => cluster.answer('n1', session, call) !== undefined)
  expect(cluster.answer('n1', session, call)).toMatchObject({ outcome: 'done' })
  expect(leftAfterCrash(cluster, names)).toEqual(ALL)
})

test('the tickets that 0.4.0 has saved move to the log, and a crash revives none', () => {
  const { cluster } = saved()
  const { reservations: log, ...record } = Object(cluster.records.get('n1'))
  const reservations = [...replay(log.batches).next().value.values()]
  const view = { ...record.view, protocol: 2 }
  restart(cluster, {
    record: { ...record, view, saved: { ...record.saved, format: 4, reservations } },
  })
  recover(cluster)
  const session = cluster.session('n1')
  const end = { kind: 'unreserve', space: 'test', id: 'r.ticket', nonce: 'n' } as const
  const call = cluster.call('n1', session, end)
  cluster.runUntil(() => cluster.answer('n1', session, call) !== undefined)
  expect(cluster.answer('n1', session, call)).toMatchObject({ outcome: 'done' })
  expect(leftAfterCrash(cluster)).toEqual(['estate', 'job/ran', 'orphan'])
})
