/** An orphan survives each graceful shutdown. */
import { expect, test } from 'vitest'
import { MachineCluster } from './cluster.ts'

const ticket = 'a-secret-of-this-program'
const bytes = Uint8Array.of(7)
const how = {
  lock: 1,
  resource: { space: 's', name: 'r' },
  mode: 'EX',
  useValue: true,
  notify: false,
  persistent: true,
} as const

/** A program on n2 holds a persistent lock, and has written its value. */
function held(): { readonly cluster: MachineCluster; readonly holder: number } {
  const cluster = new MachineCluster().ready()
  const holder = cluster.session('n2')
  cluster.call('n2', holder, { kind: 'introduce', name: 'migration', pid: 7 })
  cluster.call('n2', holder, { kind: 'ticket', ticket, outliveMs: 0 })
  cluster.take('n2', holder, 1, how)
  const terms = { mode: 'EX', noQueue: false, queueFair: false, useValue: true } as const
  cluster.call('n2', holder, { kind: 'convert', lock: 1, ...terms, value: bytes })
  return { cluster, holder }
}

function answerTo(cluster: MachineCluster, call: Parameters<MachineCluster['call']>[2]): unknown {
  const session = cluster.session('n1')
  const number = cluster.call('n1', session, call)
  cluster.runUntil(() => cluster.answer('n1', session, number) !== undefined)
  return cluster.answer('n1', session, number)
}

test('an orphan keeps its value and its program over an upgrade, and delays no stop', () => {
  const { cluster, holder } = held()
  cluster.call('n2', holder, { kind: 'close' })
  for (const name of ['n2', 'n3', 'n1', 'n2', 'n3']) {
    cluster.give(name, { kind: 'leave' })
    expect(cluster.untilStopped(name)).toBeLessThan(500)
    cluster.start(name, { record: cluster.records.get(name) })
    cluster.run(2_000)
  }
  expect(answerTo(cluster, { kind: 'query', what: 'locks', scope: 'cluster' })).toMatchObject({
    locks: [{ granted: 'EX', orphan: true, program: { name: 'migration', pid: 7 } }],
  })
  expect(answerTo(cluster, { kind: 'adopt', ...how })).toMatchObject({
    outcome: 'granted',
    value: { bytes, valid: true },
  })
})

test('a node that leaves adopts no orphan, because the program could not keep the lock there', () => {
  const { cluster, holder } = held()
  cluster.call('n2', holder, { kind: 'close' })
  cluster.run(100)
  cluster.give('n1', { kind: 'leave' })
  expect(answerTo(cluster, { kind: 'adopt', ...how })).toMatchObject({ outcome: 'refused' })
})

/** n2 leaves and still has its program. Its resource has gone to `master`. */
function leaving(): ReturnType<typeof held> & { readonly master: string; readonly other: string } {
  const { cluster, holder } = held()
  cluster.give('n2', { kind: 'leave' })
  cluster.run(500)
  const isN1 = cluster.machine('n1').engine.locks(1).length === 1
  return { cluster, holder, master: isN1 ? 'n1' : 'n3', other: isN1 ? 'n3' : 'n1' }
}

/** The messages that have stalled arrive after so many ms, unless n2 has gone by then. */
function goOnAfter(cluster: MachineCluster, ms: number): void {
  cluster.run(ms)
  cluster.stalled.clear()
  cluster.run(5_000)
}

test.each([
  ['arrives late', 400, { mode: 'PW', value: { bytes: Uint8Array.of(9), valid: true } }],
  ['never arrives', 6_000, { mode: 'EX', value: { valid: false } }],
] as const)('an orphan has no outdated valid value when its last write %s', (_, ms, wanted) => {
  const { cluster, holder, master } = leaving()
  cluster.stalled.add(`n2>${master}`)
  const terms = { mode: 'PW', noQueue: false, queueFair: false, useValue: true } as const
  cluster.call('n2', holder, { kind: 'convert', lock: 1, ...terms, value: Uint8Array.of(9) })
  cluster.call('n2', holder, { kind: 'close' })
  goOnAfter(cluster, ms)
  expect(answerTo(cluster, { kind: 'adopt', ...how, mode: wanted.mode })).toMatchObject(wanted)
})

test('a purge has no answer before the master has freed the orphan, because the master would keep it', () => {
  const { cluster, holder, master, other } = leaving()
  cluster.stalled.add(`n2>${master}`)
  cluster.call('n2', holder, { kind: 'close' })
  const operator = cluster.session(other)
  const purge = cluster.call(other, operator, { kind: 'purge' })
  goOnAfter(cluster, 6_000)
  expect(cluster.answer(other, operator, purge)).toMatchObject({ kind: 'refused' })
})

test('a node stays with its orphan while the resource moves on from a master that leaves, too', () => {
  const { cluster, holder, master, other } = leaving()
  cluster.stalled.add(`${master}>${other}`)
  cluster.give(master, { kind: 'leave' })
  cluster.run(200)
  cluster.call('n2', holder, { kind: 'close' })
  goOnAfter(cluster, 400)
  expect(cluster.machine(other).engine.held()).toMatchObject([{ orphan: true }])
})
