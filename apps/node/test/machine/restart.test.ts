/** Locks survive the restart of a single-node cluster. The names K1 to K6 are those of `restart/saved-record.ts`. */
import { TIMING_DEFAULT } from '@holdfast/membership'
import type { Recovery } from '@holdfast/recovery'
import { expect, onTestFinished, test, vi } from 'vitest'
import { ShutdownDeadlines } from '../../src/machine/shutdown/shutdown-deadlines.ts'
import { MachineCluster, type StartOptions } from './cluster.ts'
import { Program } from './program.ts'

/** 10 s, less the node's share of the clock drift. */
const keptMs = expect.closeTo(9_230, 0)
const bytes = Uint8Array.of(7)
const conversion = { kind: 'convert', lock: 1, noQueue: false, queueFair: false, useValue: true }

/** A program has written a value, and holds the lock in PR. */
function held(options: StartOptions = {}, sessionTimeoutMs = 0) {
  const timing = { ...TIMING_DEFAULT, ...(sessionTimeoutMs > 0 && { sessionTimeoutMs }) }
  const cluster = new MachineCluster(['n1'], {}, { timing })
  cluster.start('n1', options)
  cluster.ready()
  const holder = new Program(cluster, ['n1'])
  holder.take(1, 'job', { useValue: true })
  holder.await(holder.call({ ...conversion, mode: 'PR', value: bytes }))
  return { cluster, holder }
}

function stop(cluster: MachineCluster, permanent = false): void {
  cluster.give('n1', { kind: 'leave', permanent, timeOfDay: 0 })
  cluster.untilStopped('n1')
}

/** The disk then needs another 450 ms. */
function beginToSave(cluster: MachineCluster): void {
  cluster.give('n1', { kind: 'leave' })
  cluster.run(1_700)
  cluster.diskMs = 500
  cluster.run(100)
}

function startAgain(cluster: MachineCluster, options: StartOptions = {}): void {
  cluster.crash('n1')
  cluster.start('n1', { record: cluster.records.get('n1'), ...options })
}

const hasRecovered = (cluster: MachineCluster): boolean =>
  cluster.nodes.get('n1')?.facts.some(({ fact }) => fact.kind === 'recovered') === true

const hasSaved = ({ records }: MachineCluster): boolean => 'saved' in Object(records.get('n1'))

const lastHeard = (cluster: MachineCluster, { at }: Program) =>
  cluster.heard('n1', at.session).at(-1)

/** The answer to a new program that asks for the lock, and does not queue. */
function look(cluster: MachineCluster, mode: string) {
  cluster.runUntil(() => hasRecovered(cluster))
  const other = new Program(cluster, ['n1'])
  const answer = other.take(1, 'job', { mode, useValue: true, noQueue: true })
  other.call({ kind: 'close' })
  return answer
}

const withTimeout = () => held({}, 10_000)

/** The kind of the answer that a client of 0.5.0 gets to its call `save`. */
const save = (program: Program) => program.await(program.call({ kind: 'save' }))?.kind

function orphansIn(cluster: MachineCluster): number {
  const locks = cluster.machine('n1').engine.held()
  return locks.filter(({ orphan }) => orphan).length
}

function leaveOrphans(cluster: MachineCluster, count: number): number {
  const session = cluster.session('n1')
  for (let lock = 1; lock <= count; lock += 1) {
    const resource = { space: 'test', name: `left-${lock}` }
    cluster.request('n1', session, lock, { resource, persistent: true })
  }
  return session
}

// --- a graceful shutdown -----------------------------------------------------------------------------------

test('the next start opens as soon as the program is back with its lock and value, and forgets the list when the promise is over', () => {
  const { cluster, holder } = held()
  stop(cluster)
  // This outlasts the node's ordinary lease.
  cluster.run(3_500)
  const startedAt = cluster.now
  startAgain(cluster)
  expect(look(cluster, 'PR')).toMatchObject({ value: { bytes, valid: true } })
  expect(cluster.now - startedAt).toBeLessThan(1_000)
  expect([look(cluster, 'EX')?.outcome, holder.moves]).toEqual(['denied', 1])
  cluster.run(10_000)
  expect(hasSaved(cluster)).toBe(false)
})

test.each(['node crashes', 'program hangs'])(
  'a program that is back still relies on the promise of the last start when the %s',
  (fate) => {
    const { cluster, holder } = held()
    stop(cluster)
    const startedAt = cluster.now
    startAgain(cluster)
    expect(cluster.runUntil(() => holder.moves === 1)).toBeLessThan(1_000)
    holder.isFrozen = true
    if (fate === 'node crashes') startAgain(cluster)
    cluster.runUntil(() => hasRecovered(cluster))
    new Program(cluster, ['n1']).take(1, 'job')
    expect(cluster.now - startedAt).toBeGreaterThan(9_000)
  },
)

test('K1: the promise comes only when the disk has the list, and no call is carried out meanwhile', () => {
  const { cluster, holder } = held()
  const first = { at: holder.at }
  beginToSave(cluster)
  const unlock = holder.call({ kind: 'unlock', lock: 1 })
  cluster.run(300)
  expect(cluster.kindsHeard('n1', first.at.session)).not.toContain('closed')
  cluster.run(200)
  expect(lastHeard(cluster, first)).toMatchObject({ kind: 'closed', keptMs })
  expect(holder.answer(unlock)).toBeUndefined()
  cluster.diskMs = 0
  startAgain(cluster)
  expect(holder.await(unlock)).toMatchObject({ outcome: 'unlocked' })
})

test('K1: a write that fails, and a node that leaves for good, promise nothing', () => {
  const [failing, gone] = [held(), held()]
  const ends = [failing, gone].map(
    ({ cluster, holder: { at } }) =>
      () =>
        lastHeard(cluster, { at }),
  )
  beginToSave(failing.cluster)
  failing.cluster.give('n1', { kind: 'store-failed', write: 0, reason: 'the disk is full' })
  stop(gone.cluster, true)
  for (const end of ends) expect(end()).toMatchObject({ kind: 'closed' })
  for (const end of ends) expect(end()).not.toHaveProperty('keptMs')
})

test.each(['stays', 'breaks while the disk writes'])(
  'K2: the node stays for the part of its last promise that the next start does not cover, when the connection %s',
  (fate) => {
    const { cluster, holder } = held({ limits: { restartMs: 100 } })
    const { session } = holder.at
    beginToSave(cluster)
    holder.isFrozen = true
    const pong = cluster.answer('n1', session, cluster.ping('n1', session))
    if (fate !== 'stays') cluster.give('n1', { kind: 'session-gone', session, isDead: false })
    expect(pong?.authorityMs).toBeGreaterThan(1_000)
    expect(cluster.untilStopped('n1') + 100).toBeGreaterThanOrEqual(pong?.authorityMs)
  },
)

test.each([
  ['of another release', { saved: 'unreadable' }, undefined],
  ['in another record', { saved: undefined }, 0],
  ['that is newer than that of this record', {}, 60_000],
])('after a list %s, all calls wait for the longest promise', (_, field, markedAt) => {
  const { cluster } = held()
  stop(cluster)
  const startedAt = cluster.now
  startAgain(cluster, { record: { ...Object(cluster.records.get('n1')), ...field }, markedAt })
  look(cluster, 'PR')
  expect(cluster.now - startedAt).toBeGreaterThanOrEqual(10_000)
})

test('K4: no other node joins while a program may trust the last start', () => {
  const { cluster, holder } = held()
  stop(cluster)
  holder.isFrozen = true
  const startedAt = cluster.now
  startAgain(cluster)
  cluster.start('n2')
  cluster.runUntil(() => cluster.machine('n1').view?.members.length === 2)
  expect(cluster.now - startedAt).toBeGreaterThanOrEqual(10_000)
})

test.each([
  [0, true],
  [15_000, false],
])('K5: %i ms after the save, the value of a lock in NL is valid: %s', (timeOfDay, valid) => {
  const { cluster, holder } = held()
  holder.await(holder.call({ ...conversion, mode: 'NL' }))
  stop(cluster)
  startAgain(cluster, { timeOfDay })
  expect(look(cluster, 'PR')?.value).toMatchObject(valid ? { bytes, valid } : { valid })
})

test('a value is not valid when its writer does not come back', () => {
  const { cluster, holder } = held()
  holder.await(holder.call({ ...conversion, mode: 'NL' }))
  cluster.take('n1', cluster.session('n1'), 1, 'job')
  stop(cluster)
  startAgain(cluster)
  expect(look(cluster, 'PR')?.value).toMatchObject({ bytes, valid: false })
})

test('K6: orphans come back however late the next start is, but not after a start that has freed them', () => {
  const { cluster, holder } = held()
  cluster.call('n1', leaveOrphans(cluster, 1), { kind: 'close' })
  stop(cluster)
  holder.isFrozen = true
  startAgain(cluster, { timeOfDay: 3_600_000 })
  cluster.runUntil(() => hasRecovered(cluster))
  expect(orphansIn(cluster)).toBe(1)
  cluster.call('n1', cluster.session('n1'), { kind: 'purge' })
  cluster.run(10)
  startAgain(cluster)
  cluster.run(11_000)
  expect(orphansIn(cluster)).toBe(0)
})

test.each(['before', 'after'])(
  'a persistent lock becomes an orphan when its program dies %s the save',
  (when) => {
    const { cluster, holder } = held()
    const { token } = holder.take(2, 'estate', { persistent: true })
    if (when === 'after') stop(cluster)
    holder.isFrozen = true
    if (when === 'before') {
      cluster.give('n1', { kind: 'leave', timeOfDay: 0 })
      cluster.run(1_700)
      holder.cut()
      cluster.untilStopped('n1')
    }
    startAgain(cluster, { timeOfDay: 0 })
    expect(look(cluster, 'EX')?.outcome).toBe('granted')
    expect(cluster.machine('n1').engine.held()).toMatchObject([
      { resource: { name: 'estate' }, granted: 'EX', token, orphan: true },
    ])
  },
)

test('a persistent lock becomes an orphan when its program closes before its replay', () => {
  const { cluster, holder } = held()
  holder.take(2, 'estate', { persistent: true })
  stop(cluster)
  let isConfirming = false
  holder.breaksAt = ({ kind }) => {
    isConfirming ||= kind === 'confirm'
    return isConfirming
  }
  startAgain(cluster)
  cluster.runUntil(() => isConfirming)
  holder.close()
  cluster.runUntil(() => hasRecovered(cluster))
  expect(orphansIn(cluster)).toBe(1)
})

/** A node of 0.4.0 saves a program's persistent locks, which have no reservations, and restarts as today's. */
function upgraded(prepare: (cluster: MachineCluster) => void = () => undefined) {
  const cluster = new MachineCluster(['n1'], {}, { protocols: { oldest: 2, newest: 3 } })
  cluster.start('n1')
  cluster.ready()
  const holder = new Program(cluster, ['n1'])
  holder.take(1, 'estate', { persistent: true })
  prepare(cluster)
  stop(cluster)
  holder.isFrozen = true
  cluster.protocols = undefined
  const { reservations: _, ...withoutLog } = Object(cluster.records.get('n1'))
  cluster.records.set('n1', withoutLog)
  startAgain(cluster)
  return { cluster, holder }
}

test.each(['confirm', 'reclaim'])(
  'K7: a program that attaches just before the end of the wait, and dies at %s, leaves its orphan',
  (last) => {
    const { cluster, holder } = upgraded()
    cluster.run(8_500)
    holder.isFrozen = false
    holder.breaksAt = ({ kind }) => {
      holder.isFrozen ||= kind === last
      return holder.isFrozen
    }
    cluster.runUntil(() => holder.isFrozen)
    cluster.runUntil(() => hasRecovered(cluster), 30_000)
    expect(cluster.machine('n1').engine.held()).toMatchObject([
      { resource: { name: 'estate' }, orphan: true },
    ])
  },
)

test('K7: a program that never ends its late failover does not keep the node closed', () => {
  const { cluster, holder } = upgraded()
  cluster.run(8_500)
  holder.isFrozen = false
  holder.breaksAt = ({ kind }) => kind === 'confirm'
  cluster.runUntil(() => hasRecovered(cluster), 150_000)
  expect(holder.moves).toBe(0)
})

test('the orphans that 0.4.0 has saved get reservations, like all others', () => {
  const { cluster } = upgraded((old) => old.call('n1', leaveOrphans(old, 2), { kind: 'close' }))
  cluster.run(12_000)
  for (const end of [stop, () => cluster.crash('n1')]) {
    expect(cluster.machine('n1').reservationCount).toBe(3)
    end(cluster)
    startAgain(cluster)
    cluster.run(12_000)
    const listed = cluster.machine('n1').engine.locks(10)
    expect(listed.map(({ resource }) => resource.name).sort()).toEqual([
      'estate',
      'left-1',
      'left-2',
    ])
  }
})

test('a program that comes back leaves no orphan, also when the node waits in vain for another one', () => {
  const { cluster, holder } = held()
  const other = new Program(cluster, ['n1'])
  other.take(1, 'estate', { mode: 'PR', persistent: true })
  stop(cluster)
  holder.isFrozen = true
  startAgain(cluster)
  cluster.runUntil(() => hasRecovered(cluster))
  expect([other.moves, orphansIn(cluster)]).toEqual([1, 0])
})

test('a start that has to leave at once still takes back the sessions that it waits for', () => {
  const { cluster, holder } = held()
  stop(cluster)
  holder.isFrozen = true
  startAgain(cluster)
  cluster.runUntil(() => cluster.machine('n1').membership.mayTakeOver(cluster.now))
  cluster.give('n1', { kind: 'leave' })
  holder.isFrozen = false
  cluster.untilStopped('n1')
  startAgain(cluster)
  expect(look(cluster, 'EX')?.outcome).toBe('denied')
})

test('K6: a node that has saved its orphans refuses a purge, because they would come back', () => {
  const { cluster, holder } = held()
  const { session } = holder.at
  cluster.call('n1', leaveOrphans(cluster, 1), { kind: 'close' })
  // The node stays after the save, for its promise to a program that it cannot list.
  const unlisted = cluster.session('n1')
  cluster.request('n1', unlisted, 1, 'other')
  cluster.ping('n1', unlisted)
  cluster.give('n1', { kind: 'leave' })
  cluster.runUntil(() => cluster.kindsHeard('n1', session).includes('closed'))
  const operator = cluster.session('n1')
  const purge = cluster.call('n1', operator, { kind: 'purge' })
  expect(cluster.answer('n1', operator, purge)).toMatchObject({ kind: 'refused' })
})

test('the node saves all orphans of a session whose end takes several turns', () => {
  const { cluster } = held({ engineLimits: { portion: 10 } })
  const session = leaveOrphans(cluster, 100)
  cluster.give('n1', { kind: 'leave' })
  cluster.run(1_749)
  cluster.call('n1', session, { kind: 'close' })
  cluster.now += 1
  stop(cluster)
  startAgain(cluster)
  cluster.runUntil(() => hasRecovered(cluster))
  expect(orphansIn(cluster)).toBe(100)
})

test.each(['stop', 'crash'])(
  'after a further %s the node still waits for a program that has not come back, and still has the orphans',
  (how) => {
    const { cluster, holder } = held()
    cluster.call('n1', leaveOrphans(cluster, 1), { kind: 'close' })
    stop(cluster)
    cluster.run(20)
    holder.isFrozen = true
    startAgain(cluster, { limits: { restartMs: 100 } })
    cluster.run(500)
    if (how === 'stop') stop(cluster)
    startAgain(cluster)
    cluster.run(500)
    // A stop may have lasted until the program's trust has ended.
    const mayTrust = cluster.now < holder.trustedUntil
    holder.isFrozen = false
    expect(look(cluster, 'EX')?.outcome).toBe(mayTrust ? 'denied' : 'granted')
    if (how === 'stop') expect(orphansIn(cluster)).toBe(1)
  },
)

test('a waiter keeps its place, although a later one is back sooner', () => {
  const { cluster, holder } = held()
  const [first, second] = [new Program(cluster, ['n1']), new Program(cluster, ['n1'])]
  const calls = [first.request(1, 'job'), second.request(1, 'job')]
  stop(cluster)
  cluster.run(20)
  first.isFrozen = true
  startAgain(cluster)
  holder.call({ kind: 'unlock', lock: 1 })
  cluster.run(1_000)
  first.isFrozen = false
  expect(first.await(calls[0])).toMatchObject({ outcome: 'granted' })
  expect(second.answer(calls[1])).toBeUndefined()
})

test('the node saves its list also when the view of its departure takes longer than the time to drain', () => {
  const { cluster, holder } = held({ limits: { drainMs: 100 } })
  const { at } = holder
  cluster.give('n1', { kind: 'leave' })
  // Stands for the takeover of very many locks.
  const recovery = cluster.machine('n1').recovery as Recovery
  const slow = vi.spyOn(recovery, 'describe').mockReturnValue('busy')
  cluster.run(500)
  slow.mockRestore()
  cluster.untilStopped('n1')
  expect(lastHeard(cluster, { at })).toMatchObject({ kind: 'closed', keptMs })
})

test('a lockspace keeps its attributes, although another program opens it first', () => {
  const { cluster, holder } = held()
  const open = { kind: 'open-space', space: 'own' } as const
  holder.await(holder.call({ ...open, attributes: { valueBytes: 8 } }))
  stop(cluster)
  cluster.run(20)
  holder.isFrozen = true
  startAgain(cluster)
  cluster.run(500)
  const other = new Program(cluster, ['n1'])
  const call = other.call(open)
  cluster.run(500)
  holder.isFrozen = false
  expect(other.await(call)).toMatchObject({ attributes: { valueBytes: 8 } })
})

test('an operator cannot revoke a session while the disk writes the list', () => {
  const { cluster, holder } = held()
  const operator = cluster.session('n1')
  beginToSave(cluster)
  const call = cluster.call('n1', operator, { kind: 'revoke', target: holder.id })
  expect(cluster.answer('n1', operator, call)).toMatchObject({ kind: 'refused' })
})

// --- a crash -------------------------------------------------------------------------------------------

test.each([
  [true, 'denied'],
  [false, 'granted'],
])('with a session timeout: %s, so after a crash a rival is %s', (asks, outcome) => {
  const { cluster, holder } = asks ? withTimeout() : held()
  expect(save(holder)).toBe(asks ? 'saved' : 'refused')
  for (const _ of [1, 2]) {
    startAgain(cluster)
    expect(look(cluster, 'EX')?.outcome).toBe(outcome)
    expect(cluster.now < holder.trustedUntil).toBe(asks)
    cluster.run(1_000)
  }
})

test('the list forgets a session when it closes, or when its promise has expired', () => {
  const [closed, silent] = [withTimeout(), withTimeout()]
  closed.holder.call({ kind: 'close' })
  expect(closed.cluster.runUntil(() => !hasSaved(closed.cluster))).toBeLessThan(10)
  silent.holder.isFrozen = true
  expect(silent.cluster.runUntil(() => !hasSaved(silent.cluster))).toBeCloseTo(10_000, -3)
})

test.each(['open', 'revoked'])(
  'the node keeps the locks of a listed session that is %s and silent, for as long as the next start would',
  (state) => {
    const { cluster, holder } = withTimeout()
    holder.isFrozen = true
    const revoke = { kind: 'revoke', target: holder.id } as const
    if (state === 'revoked') cluster.call('n1', cluster.session('n1'), revoke)
    const { engine } = cluster.machine('n1')
    cluster.run(9_000)
    expect([engine.holds(holder.at.session), hasSaved(cluster)]).toEqual([true, true])
    cluster.run(1_100)
    expect(engine.holds(holder.at.session)).toBe(false)
  },
)

test('a stop does not wait for a listed program that is gone, because the next start does', () => {
  const { cluster, holder } = withTimeout()
  holder.isFrozen = true
  holder.cut()
  const since = cluster.now
  stop(cluster)
  expect([cluster.now - since < 2_500, hasSaved(cluster)]).toEqual([true, true])
})

test('the node lists no session while another node knocks', () => {
  const { cluster, holder } = withTimeout()
  const from = { node: 'n2', incarnation: '0000000000000000' }
  for (let second = 0; second < 11; second += 1) {
    cluster.give('n1', { kind: 'packet', from, packet: { datagrams: [] } })
    cluster.run(1_000)
  }
  expect([save(holder), hasSaved(cluster)]).toEqual(['refused', false])
})

test('a node whose drain period has ended in its recovery sends new sessions away', () => {
  const { cluster, holder } = withTimeout()
  holder.isFrozen = true
  startAgain(cluster)
  // Stands for a node that has no lease during that period.
  const prolong = vi.spyOn(ShutdownDeadlines.prototype, 'prolong').mockReturnValue(false)
  onTestFinished(() => prolong.mockRestore())
  cluster.run(4_000)
  cluster.give('n1', { kind: 'leave' })
  cluster.run(2_000)
  const session = cluster.session('n1')
  cluster.run(50)
  expect(cluster.kindsHeard('n1', session)).toContain('leaving')
  expect(hasSaved(cluster)).toBe(true)
})
