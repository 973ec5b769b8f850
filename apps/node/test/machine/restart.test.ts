/** A node that is alone saves locks for its next start. The names K1 to K7 and W1 to W6 are those of `restart/`. */
import type { Recovery } from '@holdfast/recovery'
import { expect, test, vi } from 'vitest'
import { MachineCluster, type StartOptions } from './cluster.ts'

const ticket = 'a-ticket-of-this-test'
const resource = { space: 'test', name: 'job' }
const terms = { noQueue: false, useValue: true, notify: false } as const
const bytes = Uint8Array.of(7)

/** A program has written a value, and holds the lock in PR. */
function held(options: StartOptions = {}): {
  readonly cluster: MachineCluster
  readonly holder: number
} {
  const cluster = new MachineCluster(['n1'])
  cluster.start('n1', options)
  cluster.ready()
  const holder = cluster.session('n1')
  cluster.call('n1', holder, { kind: 'ticket', ticket, outliveMs: 0 })
  cluster.call('n1', holder, { kind: 'request', lock: 1, resource, mode: 'EX', ...terms })
  const down = { lock: 1, mode: 'PR', noQueue: false, queueFair: false, useValue: true } as const
  cluster.call('n1', holder, { kind: 'convert', ...down, value: bytes })
  return { cluster, holder }
}

function stop(cluster: MachineCluster, permanent = false): void {
  cluster.give('n1', { kind: 'leave', permanent, timeOfDay: 0 })
  cluster.runUntil(() => cluster.nodes.get('n1')?.machine.stopped === true)
}

/** The disk then needs another 450 ms. */
function beginToSave(cluster: MachineCluster): void {
  cluster.give('n1', { kind: 'leave' })
  cluster.run(1_700)
  cluster.diskMs = 500
  cluster.run(100)
}

function startAgain(cluster: MachineCluster, options: StartOptions = {}): void {
  cluster.start('n1', { record: cluster.records.get('n1'), ...options })
  cluster.runUntil(() => cluster.nodes.get('n1')?.facts.some(isRecovered) === true)
}

const isRecovered = ({ fact }: { fact: { kind: string } }): boolean => fact.kind === 'recovered'

/** What a new reader gets, and after how many ms. */
function read(cluster: MachineCluster): { readonly value: unknown; readonly ms: number } {
  const reader = cluster.session('n1')
  const call = cluster.call('n1', reader, {
    kind: 'request',
    lock: 1,
    resource,
    mode: 'PR',
    ...terms,
  })
  const ms = cluster.runUntil(() => cluster.completion('n1', reader, call) !== undefined)
  return { value: cluster.completion('n1', reader, call)?.value, ms }
}

test('K1: the promise comes only when the disk has the locks, and no call is carried out meanwhile', () => {
  const { cluster, holder } = held()
  beginToSave(cluster)
  const unlock = cluster.call('n1', holder, { kind: 'unlock', lock: 1 })
  cluster.run(300)
  expect(cluster.kindsHeard('n1', holder)).not.toContain('closed')
  cluster.run(200)
  expect(cluster.heard('n1', holder).at(-1)).toMatchObject({ kind: 'closed', keptMs: 10_000 })
  expect(cluster.answer('n1', holder, unlock)).toBeUndefined()
})

test('K1: a write that fails, and a node that leaves for good, promise nothing', () => {
  const failing = held()
  beginToSave(failing.cluster)
  failing.cluster.give('n1', { kind: 'store-failed', write: 0, reason: 'the disk is full' })
  const gone = held()
  stop(gone.cluster, true)
  for (const { cluster, holder } of [failing, gone]) {
    expect(cluster.heard('n1', holder).at(-1)).toEqual({ kind: 'closed', reason: 'node-stopped' })
  }
})

test('only the ticket continues a saved session, and then the record forgets it', () => {
  const { cluster, holder } = held()
  stop(cluster)
  startAgain(cluster)
  const [thief, heir] = [cluster.session('n1'), cluster.session('n1')]
  const session = `n1/${holder}`
  cluster.call('n1', thief, { kind: 'continue', session, ticket: 'a-guess-of-a-thief' })
  expect(cluster.records.get('n1')).toHaveProperty('saved')
  cluster.call('n1', heir, { kind: 'continue', session, ticket })
  cluster.run(10)
  expect(cluster.kindsHeard('n1', thief)).toEqual(['opened', 'continued'])
  expect(cluster.kindsHeard('n1', heir)).toEqual(['opened', 'inherited', 'continued'])
  expect(cluster.records.get('n1')).not.toHaveProperty('saved')
})

test('K2: the node stays for the part of its last promise that the next start does not cover', () => {
  const { cluster, holder } = held({ limits: { restartMs: 100 } })
  cluster.call('n1', holder, { kind: 'ping', sent: 0 })
  const pong = cluster.heard('n1', holder).find((event) => event.kind === 'pong')
  const askedAt = cluster.now
  stop(cluster)
  expect(cluster.now - askedAt + 100).toBeGreaterThanOrEqual(pong?.authorityMs ?? Number.NaN)
})

test.each([
  ['of another release', { saved: 'unreadable' }, undefined],
  ['in another record', { saved: undefined }, 0],
  ['that are newer than those of this record', {}, 60_000],
])('K3: after saved locks %s, all calls wait for the longest promise', (_, field, markedAt) => {
  const { cluster } = held()
  stop(cluster)
  const startedAt = cluster.now
  startAgain(cluster, {
    record: { ...(cluster.records.get('n1') as object), ...field },
    markedAt,
  })
  read(cluster)
  expect(cluster.now - startedAt).toBeGreaterThanOrEqual(10_000)
})

test('K4: no other node joins while a program may trust a saved lock', () => {
  const { cluster } = held()
  stop(cluster)
  const startedAt = cluster.now
  startAgain(cluster)
  cluster.start('n2')
  cluster.runUntil(() => cluster.nodes.get('n1')?.machine.view?.members.length === 2)
  expect(cluster.now - startedAt).toBeGreaterThanOrEqual(10_000)
})

test('K5: a saved value is valid in the next start, and not in the one after it', () => {
  const { cluster } = held()
  stop(cluster)
  startAgain(cluster)
  expect(read(cluster)).toMatchObject({ ms: 0, value: { bytes, valid: true } })
  cluster.crash('n1')
  startAgain(cluster)
  expect(read(cluster).value).toMatchObject({ bytes, valid: false })
})

test('K5: a record from a backup brings a value that is not valid, and a new token', () => {
  const { cluster, holder } = held()
  const up = { lock: 1, mode: 'PW', noQueue: false, queueFair: false, useValue: true } as const
  const before = cluster.completion(
    'n1',
    holder,
    cluster.call('n1', holder, { kind: 'convert', ...up }),
  )
  stop(cluster)
  startAgain(cluster, { timeOfDay: 15_000 })
  const heir = cluster.session('n1')
  cluster.call('n1', heir, { kind: 'continue', session: `n1/${holder}`, ticket })
  const lock = cluster.heard('n1', heir).find((event) => event.kind === 'inherited')
  expect(lock?.value).toMatchObject({ bytes, valid: false })
  expect(lock?.token).toBeGreaterThan(before?.token ?? Number.NaN)
})

test('a value is not valid when its writer is not saved', () => {
  const { cluster, holder } = held()
  const down = { lock: 1, mode: 'NL', noQueue: false, queueFair: false, useValue: false } as const
  cluster.call('n1', holder, { kind: 'convert', ...down })
  cluster.take('n1', cluster.session('n1'), 1, 'job')
  stop(cluster)
  startAgain(cluster)
  expect(read(cluster).value).toMatchObject({ bytes, valid: false })
})

function orphansIn(cluster: MachineCluster): number | undefined {
  const { engine } = cluster.nodes.get('n1')?.machine ?? {}
  return engine?.held().filter(({ orphan }) => orphan).length
}

test('K6: orphans come back however late the next start is, but not after a start that may have freed them', () => {
  const { cluster, holder } = held()
  const gone = cluster.session('n1')
  const persistent = { kind: 'request', mode: 'EX', persistent: true, ...terms } as const
  cluster.call('n1', gone, { ...persistent, lock: 1, resource: { ...resource, name: 'left' } })
  cluster.call('n1', gone, { kind: 'close' })
  cluster.call('n1', holder, { ...persistent, lock: 2, resource: { ...resource, name: 'held' } })
  stop(cluster)
  startAgain(cluster, { timeOfDay: 3_600_000 })
  cluster.run(100)
  const record = cluster.records.get('n1')
  expect(orphansIn(cluster)).toBe(1)
  cluster.run(10_000)
  expect(orphansIn(cluster)).toBe(2)
  cluster.crash('n1')
  startAgain(cluster, { record })
  cluster.run(11_000)
  expect(orphansIn(cluster)).toBe(0)
})

test('K7: a second stop saves the locks of a program that has not come back, for as long as it may trust them', () => {
  const { cluster, holder } = held()
  stop(cluster)
  const trustedUntil = cluster.now + 10_000
  startAgain(cluster, { limits: { restartMs: 100 } })
  const other = cluster.session('n1')
  cluster.call('n1', other, { kind: 'ticket', ticket: 'a-ticket-of-the-other', outliveMs: 0 })
  cluster.request('n1', other, 1, 'later')
  stop(cluster)
  expect(cluster.heard('n1', other).at(-1)).toMatchObject({ kind: 'closed', keptMs: 100 })
  startAgain(cluster)
  cluster.run(trustedUntil - cluster.now)
  const heir = cluster.session('n1')
  cluster.call('n1', heir, { kind: 'continue', session: `n1/${holder}`, ticket })
  const lock = cluster.heard('n1', heir).find((event) => event.kind === 'inherited')
  expect(lock?.value).toMatchObject({ bytes, valid: true })
})

test('a session that only waits has its place after all holders have come back', () => {
  const { cluster, holder } = held()
  const waiter = cluster.session('n1')
  const own = 'a-ticket-of-the-waiter'
  cluster.call('n1', waiter, { kind: 'ticket', ticket: own, outliveMs: 0 })
  cluster.call('n1', waiter, { kind: 'request', lock: 1, resource, mode: 'EX', ...terms })
  stop(cluster)
  startAgain(cluster)
  const [first, second] = [cluster.session('n1'), cluster.session('n1')]
  cluster.call('n1', first, { kind: 'continue', session: `n1/${holder}`, ticket })
  cluster.run(10)
  cluster.call('n1', first, { kind: 'unlock', lock: 1 })
  cluster.call('n1', second, { kind: 'continue', session: `n1/${waiter}`, ticket: own })
  expect(cluster.kindsHeard('n1', second)).toEqual(['opened', 'inherited', 'continued'])
})

test('the node saves its locks also when the view of its departure takes longer than the time to drain', () => {
  const { cluster, holder } = held({ limits: { drainMs: 100 } })
  cluster.give('n1', { kind: 'leave' })
  const { machine } = cluster.nodes.get('n1') ?? {}
  // Stands for the takeover of very many locks.
  const slow = vi.spyOn(machine?.recovery as Recovery, 'describe').mockReturnValue('busy')
  cluster.run(500)
  slow.mockRestore()
  cluster.runUntil(() => machine?.stopped === true)
  expect(cluster.heard('n1', holder).at(-1)).toMatchObject({ kind: 'closed', keptMs: 10_000 })
})

test('a lockspace keeps its attributes, although another program opens it first', () => {
  const { cluster, holder } = held()
  const open = { kind: 'open-space', space: 'test' } as const
  cluster.call('n1', holder, { ...open, attributes: { valueBytes: 8 } })
  stop(cluster)
  startAgain(cluster)
  const other = cluster.session('n1')
  const call = cluster.call('n1', other, open)
  cluster.run(10)
  expect(cluster.answer('n1', other, call)).toMatchObject({ attributes: { valueBytes: 8 } })
})

test('a program with two copies of one lock does not cost the others their locks', () => {
  const { cluster, holder } = held()
  const [first, second] = [cluster.session('n1'), cluster.session('n1')]
  const own = 'a-ticket-of-the-first'
  cluster.call('n1', first, { kind: 'ticket', ticket: own, outliveMs: 0 })
  cluster.call('n1', second, { kind: 'ticket', ticket: 'a-ticket-of-the-second', outliveMs: 0 })
  cluster.request('n1', first, 1, 'twice')
  cluster.call('n1', second, { kind: 'continue', session: `n1/${first}`, ticket: own, locks: [1] })
  cluster.call('n1', second, { kind: 'continue', session: 'nobody/1', ticket: own })
  stop(cluster)
  startAgain(cluster)
  const heir = cluster.session('n1')
  cluster.call('n1', heir, { kind: 'continue', session: `n1/${holder}`, ticket })
  expect(cluster.kindsHeard('n1', heir)).toContain('inherited')
})

test('an operator cannot revoke a session while the disk writes its locks', () => {
  const { cluster, holder } = held()
  const operator = cluster.session('n1')
  beginToSave(cluster)
  const call = cluster.call('n1', operator, { kind: 'revoke', target: `n1/${holder}` })
  expect(cluster.answer('n1', operator, call)).toMatchObject({ kind: 'refused' })
})

function leaveOrphans(cluster: MachineCluster, count: number): number {
  const session = cluster.session('n1')
  for (let lock = 1; lock <= count; lock += 1) {
    const named = { lock, resource: { ...resource, name: `left-${lock}` } }
    cluster.call('n1', session, {
      kind: 'request',
      mode: 'EX',
      persistent: true,
      ...named,
      ...terms,
    })
  }
  return session
}

test('K6: a node that has saved its orphans refuses a purge, because they would come back', () => {
  const { cluster, holder } = held()
  cluster.call('n1', leaveOrphans(cluster, 1), { kind: 'close' })
  // The node stays after the save, for its promise to a program that it cannot save.
  const unsaved = cluster.session('n1')
  cluster.request('n1', unsaved, 1, 'other')
  cluster.call('n1', unsaved, { kind: 'ping', sent: 0 })
  cluster.give('n1', { kind: 'leave' })
  cluster.runUntil(() => cluster.kindsHeard('n1', holder).includes('closed'))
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
  cluster.run(100)
  expect(orphansIn(cluster)).toBe(100)
})

test('no request loses a deadlock to a saved request that its program has not made again', () => {
  const { cluster, holder } = held()
  const other = cluster.session('n1')
  const own = 'a-ticket-of-the-other'
  cluster.call('n1', other, { kind: 'ticket', ticket: own, outliveMs: 0 })
  cluster.request('n1', other, 1, 'second')
  cluster.request('n1', holder, 2, 'second')
  stop(cluster)
  startAgain(cluster)
  const heir = cluster.session('n1')
  cluster.call('n1', heir, { kind: 'continue', session: `n1/${other}`, ticket: own })
  cluster.run(10)
  const call = cluster.request('n1', heir, 2, 'job')
  cluster.run(3_000)
  expect(cluster.completion('n1', heir, call)).toBeUndefined()
})

/** Returns the kind of the node's answer. */
function save(cluster: MachineCluster, session: number): string | undefined {
  const call = cluster.call('n1', session, { kind: 'save' })
  cluster.runUntil(() => cluster.answer('n1', session, call) !== undefined)
  return cluster.answer('n1', session, call)?.kind
}

const hasSaved = ({ records }: MachineCluster): boolean => 'saved' in Object(records.get('n1'))

test('W3: after a crash the next start keeps a saved lock for its program, and does not believe the value', () => {
  const { cluster, holder } = held()
  expect(save(cluster, holder)).toBe('saved')
  cluster.crash('n1')
  startAgain(cluster)
  const heir = cluster.session('n1')
  cluster.call('n1', heir, { kind: 'continue', session: `n1/${holder}`, ticket })
  cluster.run(10)
  const inherited = { kind: 'inherited', lock: 1, mode: 'PR', value: { bytes, valid: false } }
  expect(cluster.heard('n1', heir)[1]).toMatchObject(inherited)
})

test('W1: the record forgets the locks when they are free, or when the promise has expired', () => {
  const [freed, kept] = [held(), held()]
  for (const { cluster, holder } of [freed, kept]) save(cluster, holder)
  freed.cluster.call('n1', freed.holder, { kind: 'unlock', lock: 1 })
  expect(freed.cluster.runUntil(() => !hasSaved(freed.cluster))).toBeLessThan(10)
  expect(kept.cluster.runUntil(() => !hasSaved(kept.cluster))).toBeCloseTo(5_000, -2)
})

test.each(['open', 'revoked'])(
  'W4: the node ends the connection of a session that is %s, and keeps the saved locks as the next start would',
  (state) => {
    const { cluster, holder } = held()
    cluster.ping('n1', holder)
    save(cluster, holder)
    const target = `n1/${holder}`
    if (state === 'revoked') cluster.call('n1', cluster.session('n1'), { kind: 'revoke', target })
    cluster.give('n1', { kind: 'session-abandoned', session: holder })
    cluster.run(9_900)
    expect([cluster.machine('n1').engine.holds(holder), hasSaved(cluster)]).toEqual([true, true])
    cluster.run(200)
    expect(cluster.machine('n1').engine.holds(holder)).toBe(false)
  },
)

test.each([
  [10_000, true],
  [9_999, undefined],
])(
  'W6: with outliveMs %i the node keeps the saved locks of a silent program: %s',
  (outliveMs, outlives) => {
    const { cluster, holder } = held()
    cluster.call('n1', holder, { kind: 'ticket', ticket, outliveMs })
    cluster.ping('n1', holder)
    save(cluster, holder)
    const saved = cluster.heard('n1', holder).find((event) => event.kind === 'saved')
    cluster.run(9_900)
    const isKept = cluster.machine('n1').engine.holds(holder) && hasSaved(cluster)
    expect([saved?.outlives, isKept]).toEqual([outlives, outlives === true])
    cluster.run(200)
    expect(cluster.machine('n1').engine.holds(holder)).toBe(false)
  },
)

test('W6: the end of the connection does not begin the wait for a revoked program anew', () => {
  const { cluster, holder } = held()
  cluster.call('n1', holder, { kind: 'ticket', ticket, outliveMs: 10_000 })
  save(cluster, holder)
  cluster.call('n1', cluster.session('n1'), { kind: 'revoke', target: `n1/${holder}` })
  cluster.run(5_000)
  cluster.give('n1', { kind: 'session-abandoned', session: holder })
  expect(cluster.runUntil(() => !cluster.machine('n1').engine.holds(holder))).toBeCloseTo(5_000, -2)
})

test('W6: a stop does not wait for a saved program that is gone, because the next start does', () => {
  const { cluster, holder } = held()
  cluster.call('n1', holder, { kind: 'ticket', ticket, outliveMs: 10_000 })
  save(cluster, holder)
  cluster.give('n1', { kind: 'session-gone', session: holder })
  const since = cluster.now
  stop(cluster)
  expect([cluster.now - since < 2_500, hasSaved(cluster)]).toEqual([true, true])
})

test('the node refuses to save a persistent lock, too many locks, and any lock while another node knocks', () => {
  const [persistent, many, knocked] = [held(), held(), held()]
  const other = { space: 'test', name: 'other' }
  persistent.cluster.take('n1', persistent.holder, 2, { resource: other, persistent: true })
  for (let lock = 2; lock <= 1_001; lock += 1) many.cluster.take('n1', many.holder, lock, `${lock}`)
  const from = { node: 'n2', incarnation: '0000000000000000' }
  knocked.cluster.give('n1', { kind: 'packet', from, packet: { datagrams: [] } })
  for (const { cluster, holder } of [persistent, many, knocked]) {
    expect([save(cluster, holder), hasSaved(cluster)]).toEqual(['refused', false])
  }
})

test.each([{ restartMs: 3_000 }, { sessionLeaseMs: 3_000 }])(
  'W5: the node refuses to save when the next start would come too late: %o',
  (limits) => {
    const { cluster, holder } = held({ limits })
    expect(save(cluster, holder)).toBe('refused')
  },
)

test('W1: the node refuses a save whose promise has expired while the disk wrote', () => {
  const { cluster, holder } = held()
  cluster.diskMs = 6_000
  expect(save(cluster, holder)).toBe('refused')
})

test('W3: no save of another program writes a persistent lock, which an heir would get without that flag', () => {
  const { cluster, holder } = held()
  save(cluster, holder)
  cluster.take('n1', holder, 2, { resource: { ...resource, name: 'other' }, persistent: true })
  const other = cluster.session('n1')
  cluster.call('n1', other, { kind: 'ticket', ticket: 'a-ticket-of-the-other', outliveMs: 0 })
  cluster.take('n1', other, 1, 'later')
  expect(save(cluster, other)).toBe('refused')
  cluster.run(5_000)
  expect(save(cluster, other)).toBe('saved')
})

test('W3: the record has no lock of a session that was refused in the same write', () => {
  const { cluster, holder } = held()
  const refused = cluster.session('n1')
  cluster.call('n1', refused, { kind: 'ticket', ticket: 'a-ticket-of-the-other', outliveMs: 0 })
  cluster.take('n1', refused, 1, { resource: { ...resource, name: 'other' }, persistent: true })
  // The first write makes the next two calls wait together.
  for (const session of [holder, refused]) cluster.call('n1', session, { kind: 'save' })
  save(cluster, holder)
  cluster.crash('n1')
  startAgain(cluster)
  cluster.take('n1', cluster.session('n1'), 1, 'other')
})

test('K2: the node also stays for a program whose connection breaks while the disk writes', () => {
  const { cluster, holder } = held({ limits: { restartMs: 100 } })
  cluster.call('n1', holder, { kind: 'ticket', ticket, outliveMs: 10_000 })
  beginToSave(cluster)
  cluster.ping('n1', holder)
  const pong = cluster.heard('n1', holder).find((event) => event.kind === 'pong')
  cluster.give('n1', { kind: 'session-gone', session: holder })
  expect(cluster.untilStopped('n1') + 100).toBeGreaterThanOrEqual(pong?.authorityMs ?? Number.NaN)
})
