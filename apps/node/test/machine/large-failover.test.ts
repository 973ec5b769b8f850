// @module-tag slow
/** No input of a failover does work that grows with the number of locks. Work is counted in table accesses. */
import { Inbox, NumberMap } from '@holdfast/primitives/internal'
import { expect, onTestFinished, test } from 'vitest'
import { MachineCluster, named } from './cluster.ts'

const LOCKS = 3_000
const CHUNK = 8
/** A step that reads each lock just once is far above this. A `BusyMap` may copy 1,024 entries. */
const WORK_MAX = LOCKS / 2
const secret = 'secret_of_a_large_program'

let work = 0

function countWork(): void {
  const iterators = [new Map(), new Set()].map((one) => Object.getPrototypeOf(one.values()))
  for (const table of [Map.prototype, NumberMap.prototype, Inbox.prototype, ...iterators]) {
    for (const method of ['get', 'next', 'put'].filter((one) => one in table)) {
      const original = table[method]
      table[method] = function counted(key) {
        work += 1
        return original.call(this, key)
      }
      onTestFinished(() => {
        table[method] = original
      })
    }
  }
}

class CountedCluster extends MachineCluster {
  most = 0

  override start(name: string): void {
    super.start(name, { record: this.records.get(name), engineLimits: { portion: CHUNK } })
  }

  override give(...given: Parameters<MachineCluster['give']>): void {
    work = 0
    super.give(...given)
    this.most = Math.max(this.most, work)
  }
}

/** A session that keeps pinging. */
function connect(cluster: MachineCluster, node: string) {
  const session = cluster.session(node)
  const ping = (): void => {
    cluster.ping(node, session)
    cluster.later(400, ping)
  }
  cluster.later(1, ping)
  const heard = () => cluster.heard(node, session)
  const has = (kind: string) => heard().some((event) => event.kind === kind)
  return { session, heard, has, say: (call) => cluster.call(node, session, call) }
}

function hold(cluster: MachineCluster, count: number, terms = {}) {
  const first = connect(cluster, 'n1')
  first.say({ kind: 'ticket', ticket: `v2-lasting-${secret}`, outliveMs: 10_000 })
  for (let lock = 1; lock <= count; lock += 1) {
    cluster.request('n1', first.session, lock, { ...named(lock), ...terms })
    if (lock % 100 === 0) cluster.run(5)
  }
  cluster.run(100)
  const grants = first.heard().filter((event) => event.kind === 'completion')
  expect(grants).toHaveLength(count)
  return grants.map(({ lock, mode, token }) => ({
    lock,
    mode,
    token,
    notify: false,
    ...named(lock),
    ...terms,
  }))
}

function attach(cluster: MachineCluster, node: string, route: number, locks: number) {
  const next = connect(cluster, node)
  next.say({ kind: 'attach', secret, route, locks, outliveMs: 10_000 })
  next.say({ kind: 'confirm', entries: locks })
  cluster.runUntil(() => next.has('replay'))
  return next
}

function move(cluster: MachineCluster, node: string, route: number, entries: readonly object[]) {
  const next = attach(cluster, node, route, entries.length)
  for (let at = 0; at < entries.length; at += CHUNK)
    next.say({ kind: 'reclaim', entries: entries.slice(at, at + CHUNK), places: [] })
  next.say({ kind: 'reclaims-end' })
  cluster.runUntil(() => next.has('resumed'))
  cluster.run(4_000)
  return next
}

const faults: Record<string, (cluster: MachineCluster, node: string) => unknown> = {
  kill: (cluster, node) => cluster.crash(node),
  wait: (cluster) => cluster.run(5_000),
  stop(cluster, node) {
    cluster.give(node, { kind: 'leave' })
    cluster.run(400)
  },
  start(cluster, node) {
    cluster.untilStopped(node)
    cluster.start(node)
    cluster.run(5_000)
  },
}

const stories = [
  { story: 'its master dies', steps: ['kill n1', 'n2'] },
  { story: 'it leaves its master, and that next node dies', steps: ['n2', 'kill n2', 'n3'] },
  { story: 'it reconnects to its master', steps: ['n1'] },
  { story: 'it leaves its master, which then dies', steps: ['n2', 'kill n1', 'wait'] },
  {
    story: 'all nodes restart in turn',
    steps: ['stop n1', 'n2', 'start n1', 'stop n3', 'start n3', 'stop n2', 'n1', 'start n2'],
  },
]
const forms = [
  { form: 'plain', terms: {}, trees: 0 },
  { form: 'full', terms: { priority: 1 }, trees: LOCKS },
]

test.each(stories.flatMap((story) => forms.map((form) => ({ ...story, ...form }))))(
  'a session keeps $form locks in their form, in bounded steps, when $story',
  ({ steps, terms, trees }) => {
    const cluster = new CountedCluster().ready()
    const entries = hold(cluster, LOCKS, terms)
    countWork()
    const routes = steps.flatMap((step, at) => {
      const [fault, node] = step.split(' ')
      faults[fault]?.(cluster, node)
      return fault in faults ? [] : move(cluster, step, at + 2, entries)
    })
    const engines = [...cluster.nodes.values()]
      .filter(({ up }) => up)
      .map(({ machine }) => machine.engine)
    const tables = engines.map((engine) => engine.describe()).join()
    expect(tables.split(' open: ').length - 1).toBe(trees)
    expect(tables.split(' compact: ').length - 1).toBe(LOCKS - trees)
    expect(engines.flatMap((engine) => engine.locks(2 * LOCKS)).length).toBe(LOCKS)
    for (const engine of engines) engine.checkInvariants()
    routes.at(-1).say({ kind: 'close' })
    cluster.runUntil(() => engines.every(({ idle }) => idle))
    expect(cluster.most).toBeLessThan(WORK_MAX)
  },
)

test('the sweep of locks that nobody reclaims has bounded steps', () => {
  const cluster = new CountedCluster().ready()
  hold(cluster, LOCKS, { priority: 1 })
  countWork()
  move(cluster, 'n2', 2, [])
  expect(cluster.machine('n1').engine.idle).toBe(true)
  expect(cluster.most).toBeLessThan(WORK_MAX)
})

test.each([
  { seconds: 65, outcome: 'resumed' },
  { seconds: 75, outcome: 'closed' },
])(
  '9,000 locks prolong the minute of a move: one of $seconds s ends $outcome',
  ({ seconds, outcome }) => {
    const cluster = new MachineCluster().ready()
    const entries = hold(cluster, 9_000)
    const next = attach(cluster, 'n2', 2, entries.length)
    for (let second = 0; second < seconds; second += 1) {
      next.say({ kind: 'reclaim', entries: entries.splice(0, 200), places: [] })
      cluster.run(1_000)
    }
    next.say({ kind: 'reclaims-end' })
    cluster.run(1_000)
    expect(['resumed', 'closed'].filter(next.has)).toEqual([outcome])
  },
)

test('calls that wait for the eviction of a node pass in bounded steps, and in order', () => {
  const cluster = new CountedCluster().ready()
  cluster.crash('n1')
  const next = attach(cluster, 'n2', 2, 0)
  const calls = Array.from({ length: LOCKS }, () => next.say({ kind: 'cancel', lock: 1 }))
  next.say({ kind: 'reclaims-end' })
  countWork()
  cluster.runUntil(() => next.has('resumed'))
  const ends = next.heard().filter((event) => event.kind === 'completion')
  expect(ends.map(({ call }) => call)).toEqual(calls)
  expect(cluster.most).toBeLessThan(WORK_MAX)
})

test('a view passes over many sessions and their timeouts in bounded steps', () => {
  const cluster = new CountedCluster().ready()
  const holder = connect(cluster, 'n2')
  for (let lock = 1; lock <= LOCKS; lock += 1) {
    const session = cluster.session('n2')
    cluster.call('n2', session, {
      kind: 'ticket',
      ticket: `v2-lasting-${lock}_${secret}`,
      outliveMs: 0,
    })
    cluster.request('n2', holder.session, lock, named(lock))
    cluster.request('n2', session, 1, { ...named(lock), timeoutMs: 60_000, noDeadlockWait: true })
  }
  cluster.run(100)
  countWork()
  cluster.give('n1', { kind: 'leave' })
  cluster.runUntil(() => cluster.at('n2', 'recovered', 3) !== undefined)
  expect(cluster.machine('n2').engine.lockCount).toBe(2 * LOCKS)
  expect(cluster.most).toBeLessThan(WORK_MAX)
})

test('a master gets over the waiting calls of a dead node in bounded steps', () => {
  const cluster = new CountedCluster().ready()
  hold(cluster, LOCKS)
  const { session } = connect(cluster, 'n2')
  for (let lock = 1; lock <= LOCKS; lock += 1)
    cluster.request('n2', session, lock, { ...named(lock), alone: true })
  cluster.run(200)
  const { engine } = cluster.machine('n1')
  expect(engine.locks(3 * LOCKS)).toHaveLength(2 * LOCKS)
  countWork()
  cluster.crash('n2')
  cluster.run(5_000)
  expect(engine.locks(3 * LOCKS)).toHaveLength(LOCKS)
  expect(cluster.most).toBeLessThan(WORK_MAX)
})

test('a session with many locks moves only after a slow handover', () => {
  const cluster = new MachineCluster().ready()
  hold(cluster, 1_000)
  cluster.stalled.add('n1>n2')
  cluster.give('n1', { kind: 'leave' })
  cluster.run(4_000)
  expect(cluster.kindsHeard('n1', 1)).not.toContain('leaving')
  cluster.stalled.clear()
  cluster.runUntil(() => cluster.kindsHeard('n1', 1).includes('leaving'))
  expect(cluster.kindsHeard('n1', 1)).not.toContain('closed')
})
