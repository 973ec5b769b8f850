// @module-tag slow
/** Clients that saturate a node hold up neither a recovery nor the end of another session. */
import { expect, test } from 'vitest'
import type { NodeInput } from '../../src/machine/index.ts'
import { MachineCluster, named } from './cluster.ts'

/** `beforeTurn` gives n1 more calls before each of its ticks. */
class BusyCluster extends MachineCluster {
  beforeTurn: (() => void) | undefined

  override give(name: string, input: NodeInput): void {
    if (name === 'n1' && input.kind === 'tick') this.beforeTurn?.()
    super.give(name, input)
  }
}

/** How long n1 needs from the view without n3 until it has sent all its transfers. */
function recoveryMs(terms, callsPerTurn: number, boundMs: number): number {
  const cluster = new BusyCluster()
  cluster.ready()
  const session = cluster.session('n1')
  let lock = 0
  const take = (count: number): void => {
    for (const end = lock + count; lock < end; lock += 1)
      cluster.request('n1', session, lock + 1, { ...named(lock), ...terms })
  }
  take(terms.alone ? 30_000 : 6_000)
  cluster.run(200)
  cluster.crash('n3')
  cluster.turnMs = 1
  cluster.runUntil(() => cluster.at('n1', 'installed', 2) !== undefined)
  cluster.beforeTurn = () => take(callsPerTurn)
  const isOver = () => cluster.machine('n2').recovery.describe()?.includes('locks of') !== true
  return cluster.runUntil(isOver, boundMs)
}

test.each([
  ['locks with value blocks', { useValue: true }],
  ['compact locks', { alone: true }],
])('a node reports its %s in time, although a program takes ever more', (_, terms) => {
  const quietMs = recoveryMs(terms, 0, 20_000)
  expect(quietMs).toBeGreaterThan(20)
  expect(recoveryMs(terms, 300, 3 * quietMs)).toBeLessThanOrEqual(3 * quietMs)
})

test('a flood of calls to a far node does not keep the locks of a closed session', () => {
  // n2 has most of the directory.
  const cluster = new MachineCluster(undefined, { n2: 10 }).ready()
  const [flooder, holder, waiter] = [1, 2, 3].map(() => cluster.session('n1'))
  const LOCKS = 5_000
  for (let lock = 1; lock <= LOCKS; lock += 1) cluster.request('n1', holder, lock, `held ${lock}`)
  cluster.run(500)
  const asked = cluster.request('n1', waiter, 1, `held ${LOCKS}`)
  cluster.latencyMs = 25
  // Each answer is followed by a new call, so 50,000 stay in flight.
  let sent = 0
  const flood = (): void => {
    for (const due = cluster.heard('n1', flooder).length + 50_000; sent < due; sent += 1)
      cluster.request('n1', flooder, sent + 1, `new ${sent}`)
    for (const session of [holder, waiter]) cluster.ping('n1', session)
    cluster.later(10, flood)
  }
  flood()
  cluster.run(100)
  cluster.call('n1', holder, { kind: 'close' })
  expect(cluster.runUntil(() => cluster.isGranted('n1', waiter, asked), 500)).toBeLessThan(500)
})

test('during a step of recovery a lock is free once its holder has heard `closed`', () => {
  const cluster = new MachineCluster().ready()
  const [crowd, holder, next] = [1, 2, 3].map(() => cluster.session('n1'))
  for (let lock = 1; lock <= 3_000; lock += 1)
    cluster.request('n1', crowd, lock, { ...named(lock), useValue: true })
  cluster.take('n1', holder, 1, 'job')
  cluster.crash('n3')
  cluster.turnMs = 1
  cluster.runUntil(() => cluster.machine('n1').recovery.isBusy())
  cluster.call('n1', holder, { kind: 'close' })
  expect(cluster.kindsHeard('n1', holder).at(-1)).toBe('closed')
  const asked = cluster.request('n1', next, 1, { noQueue: true })
  cluster.runUntil(() => cluster.completion('n1', next, asked) !== undefined)
  expect(cluster.completion('n1', next, asked)?.outcome).toBe('granted')
})
