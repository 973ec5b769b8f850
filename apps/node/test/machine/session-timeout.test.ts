import { TIMING_DEFAULT } from '@holdfast/membership'
import { expect, test } from 'vitest'
import { MachineCluster } from './cluster.ts'
import { Program } from './program.ts'

const ALL = ['n1', 'n2', 'n3']
const timing = { ...TIMING_DEFAULT, sessionTimeoutMs: 10_000 }
const start = (names = ALL) => new MachineCluster(names, {}, { timing }).ready()

function remote(cluster, nodes) {
  const program = new Program(cluster, nodes, 10_000)
  cluster.run(50)
  return program
}

/** The holder of `job` at the first of its nodes, and a waiter at the cluster's last node. */
function contend(cluster, nodes = ALL, terms = {}) {
  const holder = remote(cluster, nodes)
  holder.take(1, 'job', terms)
  const rival = remote(cluster, [...cluster.nodes.keys()].reverse())
  const call = rival.request(1, 'job')
  return { holder, isTaken: () => rival.answer(call)?.outcome === 'granted' }
}

function restart(cluster, names, options = {}) {
  for (const name of names) cluster.start(name, { record: cluster.records.get(name), ...options })
}

function untilRecovered(cluster, name) {
  const since = cluster.now
  const isNew = ({ at, fact }) => at > since && fact.kind === 'recovered'
  return cluster.runUntil(() => cluster.nodes.get(name).facts.some(isNew))
}

test.for([{ names: ALL }, { names: ['n1'] }])(
  'the first grant comes with an extension, on $names',
  ({ names }) => {
    const cluster = start(names)
    cluster.diskMs = 50
    const holder = remote(cluster, names)
    holder.take(1, 'job')
    expect(holder.trustedUntil - cluster.now).toBeGreaterThan(8_000)
  },
)

test('recovery does not wait for a session that has failed over', () => {
  const cluster = start()
  const { holder, isTaken } = contend(cluster)
  cluster.crash('n1')
  expect(untilRecovered(cluster, 'n2')).toBeLessThan(4_000)
  cluster.run(15_000)
  expect([holder.moves, holder.isEnded, isTaken()]).toEqual([1, false, false])
})

test('nor for one that has been idle for long', () => {
  const cluster = start()
  const idle = remote(cluster, ALL)
  idle.take(1, 'job')
  idle.await(idle.call({ kind: 'unlock', lock: 1 }))
  cluster.run(13_000)
  idle.isFrozen = true
  cluster.crash('n1')
  expect(untilRecovered(cluster, 'n2')).toBeLessThan(4_000)
})

const FAULTS = {
  nothing: () => undefined,
  'its node dies': (cluster) => cluster.crash('n1'),
  'its node leaves': (cluster) => cluster.give('n1', { kind: 'leave' }),
  'two nodes restart': (cluster) => {
    for (const name of ['n1', 'n2']) cluster.crash(name)
    restart(cluster, ['n1', 'n2'])
  },
}

test.for(Object.keys(FAULTS))(
  'a holder keeps its lock through a pause of 6 s in which %s',
  (fault) => {
    const cluster = start()
    const { holder, isTaken } = contend(cluster)
    holder.isFrozen = true
    FAULTS[fault](cluster)
    cluster.run(6_000)
    holder.isFrozen = false
    cluster.run(15_000)
    expect([holder.trustedUntil > cluster.now, isTaken()]).toEqual([true, false])
  },
)

test.for(Object.keys(FAULTS))(
  'the lock of a silent holder goes on after its lease, when %s',
  (fault) => {
    const cluster = start()
    const { holder, isTaken } = contend(cluster)
    holder.isFrozen = true
    FAULTS[fault](cluster)
    cluster.runUntil(isTaken, 12_000)
    expect(cluster.now).toBeGreaterThan(holder.trustedUntil)
  },
)

test.for([{ names: ALL }, { names: ['n1'] }])(
  'a holder keeps its lock when its only node restarts, on $names',
  ({ names }) => {
    const cluster = start(names)
    const { holder, isTaken } = contend(cluster, ['n1'])
    cluster.run(100)
    cluster.crash('n1')
    restart(cluster, ['n1'])
    expect(untilRecovered(cluster, 'n1')).toBeLessThan(4_000)
    cluster.run(15_000)
    expect([holder.trustedUntil > cluster.now, isTaken()]).toEqual([true, false])
  },
)

test('a stopping node does not wait for an extension', () => {
  const cluster = start()
  contend(cluster).holder.isFrozen = true
  cluster.give('n1', { kind: 'leave' })
  expect(cluster.untilStopped('n1')).toBeLessThan(3_500)
})

test('unless it has to make an orphan of a persistent lock', () => {
  const cluster = start()
  const { holder, isTaken } = contend(cluster, ALL, { persistent: true })
  holder.isFrozen = true
  cluster.give('n1', { kind: 'leave' })
  expect(cluster.untilStopped('n1')).toBeLessThan(10_000)
  cluster.run(15_000)
  expect(isTaken()).toBe(false)
})

test.for([
  { client: 'none', end: 'crash', waits: false },
  { client: 'has unlocked', end: 'stop', waits: false },
  { client: 'has unlocked', end: 'stop, start and crash', waits: false },
  { client: 'has unlocked', end: 'crash', waits: true },
  { client: 'holds', end: 'stop', waits: true },
  { client: 'holds', end: 'crash', waits: true },
])('a restart of all nodes waits for unknown sessions: %o', ({ client, end, waits }) => {
  const cluster = start()
  const startAll = () => {
    for (const name of ALL) cluster.crash(name)
    restart(cluster, ALL)
    const tookMs = untilRecovered(cluster, 'n1')
    cluster.run(2_000)
    return tookMs
  }
  startAll()
  const program = remote(cluster, ALL)
  if (client !== 'none') program.take(1, 'job')
  if (client === 'has unlocked') program.await(program.call({ kind: 'unlock', lock: 1 }))
  program.isFrozen = true
  for (const name of end === 'crash' ? [] : ALL)
    cluster.records.set(
      name,
      cluster.machine(name).lastRecord(cluster.now) ?? cluster.records.get(name),
    )
  if (end === 'stop, start and crash') startAll()
  expect(startAll() > 7_000).toBe(waits)
})

test.for([
  { afterMs: 2_000, waits: true },
  { afterMs: 15_000, waits: false },
])('a stored grace period is converted, and awaited only at first: %o', ({ afterMs, waits }) => {
  const cluster = new MachineCluster(ALL, {}, { timing: { ...TIMING_DEFAULT, graceMs: 6_000 } })
  cluster.runUntil(() => cluster.at('n2', 'activated', 1) !== undefined)
  cluster.run(afterMs)
  expect(cluster.machine('n2').view.timing).toEqual({ ...timing, sessionTimeoutMs: 9_000 })
  cluster.crash('n1')
  expect(untilRecovered(cluster, 'n2') > 8_000).toBe(waits)
})

test.for([
  { nodes: ['n1'], lost: [{ why: 'authority-lost', count: 1 }] },
  { nodes: ALL, lost: [] },
])('a partitioned node counts the lock of a client of $nodes as lost: $lost', ({ nodes, lost }) => {
  const cluster = start()
  contend(cluster, nodes)
  cluster.cut('n1')
  cluster.run(12_000)
  const facts = cluster.nodes.get('n1').facts.map(({ fact }) => fact)
  expect(facts.filter(({ kind }) => kind === 'locks-lost')).toMatchObject(lost)
})

test('a call that an idle program makes during its failover is granted with an extension', () => {
  const cluster = start()
  const program = remote(cluster, ['n1', 'n2'])
  program.take(1, 'job')
  program.await(program.call({ kind: 'unlock', lock: 1 }))
  cluster.run(2_500)
  let call: number | undefined
  program.breaksAt = ({ kind }) => {
    if (kind === 'attach') cluster.later(0, () => (call ??= program.request(2, 'job')))
    return false
  }
  program.hangUpFirst()
  cluster.runUntil(() => call !== undefined && program.answer(call)?.outcome === 'granted')
  expect(program.at.node).toBe('n2')
  expect(program.trustedUntil - cluster.now).toBeGreaterThan(8_000)
})
