/** A node that is alone saves locks for its next start. The names K1 to K5 are those of `restart.ts`. */
import { expect, test } from 'vitest'
import { MachineCluster } from './cluster.ts'

const ticket = 'a-ticket-of-this-test'
const resource = { space: 'test', name: 'job' }
const terms = { noQueue: false, useValue: true, notify: false } as const
const bytes = Uint8Array.of(7)

/** A program has written a value, and holds the lock in PR. */
function held(): { readonly cluster: MachineCluster; readonly holder: number } {
  const cluster = new MachineCluster(['n1']).ready()
  const holder = cluster.session('n1')
  cluster.call('n1', holder, { kind: 'ticket', ticket, outliveMs: 0 })
  cluster.call('n1', holder, { kind: 'request', lock: 1, resource, mode: 'EX', ...terms })
  const down = { lock: 1, mode: 'PR', noQueue: false, queueFair: false, useValue: true } as const
  cluster.call('n1', holder, { kind: 'convert', ...down, value: bytes })
  return { cluster, holder }
}

function stop(cluster: MachineCluster, permanent = false): void {
  cluster.give('n1', { kind: 'leave', permanent })
  cluster.runUntil(() => cluster.nodes.get('n1')?.machine.stopped === true)
}

function startAgain(cluster: MachineCluster, record = cluster.records.get('n1')): void {
  cluster.start('n1', record)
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
  cluster.give('n1', { kind: 'leave' })
  cluster.run(1_700)
  cluster.diskMs = 500
  cluster.run(100)
  const unlock = cluster.call('n1', holder, { kind: 'unlock', lock: 1 })
  cluster.run(300)
  expect(cluster.kindsHeard('n1', holder)).not.toContain('closed')
  cluster.run(200)
  expect(cluster.heard('n1', holder).at(-1)).toMatchObject({ kind: 'closed', keptMs: 10_000 })
  expect(cluster.answer('n1', holder, unlock)).toBeUndefined()
})

test('K1: a write that fails, and a node that leaves for good, promise nothing', () => {
  const failing = held()
  failing.cluster.give('n1', { kind: 'leave' })
  failing.cluster.run(1_700)
  failing.cluster.diskMs = 500
  failing.cluster.run(100)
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

test('K3: after saved locks that this release cannot read, all calls wait for the longest promise', () => {
  const { cluster } = held()
  stop(cluster)
  const startedAt = cluster.now
  startAgain(cluster, { ...(cluster.records.get('n1') as object), saved: 'of another release' })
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
