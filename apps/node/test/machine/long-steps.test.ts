// @module-tag slow
/** Work on thousands of locks takes many turns. The node answers pings meanwhile, and loses no call. */

import { LINK_LIMITS } from '@holdfast/transport/link'
import { describe, expect, test } from 'vitest'

import type { NodeInput, NodeMachine } from '../../src/machine/index.ts'
import { MachineCluster, named } from './cluster.ts'

const LOCKS = 3_000

/** A node in a step of recovery is slow here: each of its chunks takes `portionMs`. */
class SlowCluster extends MachineCluster {
  portionMs = 0
  #freeAt = 0

  constructor() {
    super(['n1', 'n2', 'n3', 'n4', 'n5'])
    this.run(3_000)
  }

  protected override dueAt(machine: NodeMachine): number | undefined {
    const at = machine.deadline()
    return at !== undefined && machine.recovery.isBusy() ? Math.max(at, this.#freeAt) : at
  }

  override give(name: string, input: NodeInput): void {
    const isPortion = input.kind === 'tick' && this.machine(name).recovery.isBusy()
    if (isPortion) this.#freeAt = this.now + this.portionMs
    super.give(name, input)
  }

  /** A session with locks on the names 1 to `LOCKS`. */
  hold(name: string, more: object = {}): number {
    const session = this.session(name)
    for (let lock = 1; lock <= LOCKS; lock += 1) {
      this.request(name, session, lock, { ...named(lock), ...more })
      if (lock % 100 === 0) this.run(5)
    }
    return session
  }
}

/** n1 masters and holds many locks, and is in the middle of installing the view without n5, which has a lock on the first name. */
function inStep(): { readonly cluster: SlowCluster; readonly session: number } {
  const cluster = new SlowCluster()
  const session = cluster.hold('n1', { persistent: true })
  cluster.request('n5', cluster.session('n5'), 1, { ...named(1), mode: 'NL' })
  cluster.run(50)
  beginStep(cluster)
  return { cluster, session }
}

function beginStep(cluster: SlowCluster): void {
  cluster.portionMs = 100
  cluster.crash('n5')
  cluster.runUntil(() => cluster.machine('n1').recovery.isBusy())
}

function finishStep(cluster: SlowCluster): void {
  cluster.portionMs = 0
  cluster.run(200)
}

/** True between the steps of a recovery, while the node still has entries for directory nodes. */
function isSending({ recovery }: NodeMachine): boolean {
  return !recovery.isBusy() && recovery.deadline() !== undefined
}

test('a node whose lease has ended does not go on with its recovery', () => {
  class StallingCluster extends SlowCluster {
    protected override dueAt(machine: NodeMachine): number | undefined {
      return isSending(machine) ? undefined : super.dueAt(machine)
    }
  }
  const cluster = new StallingCluster()
  cluster.hold('n1')
  const n1 = cluster.machine('n1')
  cluster.crash('n5')
  cluster.runUntil(() => isSending(n1))
  for (let tick = 0; tick < 100; tick += 1) n1.handle({ kind: 'tick' }, cluster.now + 60_000 + tick)
  expect([n1.membership.mayContinue(cluster.now + 60_000), isSending(n1)]).toEqual([false, true])
})

describe('during a long step of recovery', () => {
  test('the node keeps its authority for longer than a lease, and a call waits for the end', () => {
    const { cluster, session } = inStep()
    const unlock = cluster.call('n1', session, { kind: 'unlock', lock: 1 })
    cluster.run(3_500)
    cluster.ping('n1', session)
    const pong = cluster.heard('n1', session).at(-1)
    expect(pong?.kind === 'pong' && pong.authorityMs).toBeGreaterThan(2_000)
    expect(cluster.completion('n1', session, unlock)).toBeUndefined()
    finishStep(cluster)
    expect(cluster.completion('n1', session, unlock)?.outcome).toBe('unlocked')
  })

  test.each([
    { kind: 'unlock', lock: 1 },
    { kind: 'give-up', locks: [1] },
  ] as const)('$kind counts although its session closes before the end', (call) => {
    const { cluster, session } = inStep()
    cluster.call('n1', session, call)
    cluster.call('n1', session, { kind: 'close' })
    finishStep(cluster)
    const orphans = ['n1', 'n2', 'n3', 'n4'].map((one) =>
      cluster.machine(one).engine.countOrphans(),
    )
    expect(orphans.reduce((sum, count) => sum + count)).toBe(LOCKS - 1)
  })

  test('a late give-up frees no lock below it that the owner of an ended session may still trust', () => {
    const cluster = new SlowCluster()
    cluster.hold('n1', { persistent: true })
    const session = cluster.session('n1')
    cluster.call('n1', session, { kind: 'ticket', ticket: 'a'.repeat(16), outliveMs: 3_000 })
    cluster.request('n1', session, 1, 'parent')
    cluster.run(50)
    cluster.request('n1', session, 2, { ...named('child'), parent: 1 })
    beginStep(cluster)
    cluster.ping('n1', session)
    cluster.call('n1', session, { kind: 'give-up', locks: [1] })
    cluster.give('n1', { kind: 'session-gone', session, isDead: false })
    finishStep(cluster)
    expect(cluster.machine('n1').engine.subtreeOf(session, 1)).toEqual([1, 2])
  })

  test('a newer view waits, and all locks survive both', () => {
    const { cluster } = inStep()
    const n1 = cluster.machine('n1')
    cluster.crash('n4')
    cluster.runUntil(() => n1.view?.members.length === 3)
    expect(n1.recovery.isBusy()).toBe(true)
    finishStep(cluster)
    cluster.runUntil(() => cluster.at('n2', 'recovered', n1.view?.epoch ?? 0) !== undefined)
    const rival = cluster.hold('n2', { noQueue: true })
    const denied = cluster
      .heard('n2', rival)
      .filter((event) => 'outcome' in event && event.outcome === 'denied')
    expect(denied).toHaveLength(LOCKS)
  })
})

test('a call during a long step is granted afterwards, with a token that rises', () => {
  const cluster = new SlowCluster()
  cluster.hold('n1', { persistent: true })
  const [holder, next] = [cluster.session('n1'), cluster.session('n1')]
  const first = cluster.request('n1', holder, 1, 'compact')
  cluster.run(50)
  beginStep(cluster)
  cluster.call('n1', holder, { kind: 'unlock', lock: 1 })
  const second = cluster.request('n1', next, 1, 'compact')
  expect(cluster.completion('n1', next, second)).toBeUndefined()
  finishStep(cluster)
  expect(cluster.completion('n1', next, second)?.token).toBeGreaterThan(
    cluster.completion('n1', holder, first)?.token,
  )
})

describe('a session that leaves a lockspace in portions', () => {
  function opened(mode = 'EX') {
    const cluster = new SlowCluster()
    const [session, other] = [cluster.hold('n1', { mode, useValue: true }), cluster.session('n1')]
    for (const each of [session, other])
      cluster.call('n1', each, { kind: 'open-space', space: 'test' })
    cluster.run(100)
    return { cluster, session, other }
  }
  const leave = { kind: 'leave-space', space: 'test', force: 'discard' } as const

  test('keeps its later calls waiting, and not those of others', () => {
    const { cluster, session, other } = opened()
    const before = cluster.heard('n1', session).length
    cluster.call('n1', session, leave)
    const later = cluster.request('n1', session, LOCKS + 1, '1')
    const call = cluster.request('n1', other, 1, { ...named(1), mode: 'NL' })
    expect(cluster.completion('n1', other, call)?.outcome).toBe('granted')
    expect(cluster.heard('n1', session)).toHaveLength(before)
    cluster.run(100)
    expect(cluster.heard('n1', session).filter(({ kind }) => kind === 'lost')).toHaveLength(LOCKS)
    expect(cluster.completion('n1', session, later)?.outcome).toBe('granted')
  })

  test('keeps its order when another one has used up the portion of the turn', () => {
    const { cluster, session, other } = opened()
    for (const each of [session, other]) {
      cluster
        .machine('n1')
        .handle({ kind: 'session-call', session: each, call: { ...leave, call: 0 } }, cluster.now)
    }
    const later = cluster.request('n1', other, 1, '1')
    cluster.run(100)
    expect(cluster.completion('n1', other, later)?.outcome).toBe('granted')
  })

  test('is not granted a call that only waited for its own locks, and spoils no value', () => {
    const { cluster, session, other } = opened('PR')
    const reader = { ...named(1), useValue: true }
    cluster.request('n1', other, 1, { ...reader, mode: 'NL' })
    const waiter = cluster.request('n1', session, LOCKS + 1, { ...reader, alone: true })
    cluster.call('n1', session, leave)
    cluster.run(100)
    expect(cluster.completion('n1', session, waiter)?.outcome).toBe('lost')
    const read = cluster.request('n1', other, 2, { ...reader, mode: 'PR' })
    expect(cluster.completion('n1', other, read)?.value?.valid).toBe(true)
  })

  test('does not lose a parent to an operator while a request below it still waits', () => {
    const { cluster, session } = opened()
    const [parent, child] = [LOCKS + 1, LOCKS + 2]
    const resource = { space: 'other', name: 'a' }
    cluster.request('n1', session, parent, { resource })
    cluster.run(100)
    cluster.call('n1', session, leave)
    cluster.request('n1', session, child, { resource, parent })
    cluster.call('n1', session, { kind: 'give-up', locks: [parent] })
    expect(cluster.heard('n1', session).at(-1)?.kind).toBe('revoking')
    cluster.run(100)
    expect(cluster.machine('n1').engine.subtreeOf(session, parent)).toEqual([parent, child])
  })

  test('gives up a revoked child before its later unlock of the parent', () => {
    const { cluster, session } = opened()
    const [parent, child] = [LOCKS + 1, LOCKS + 2]
    const resource = { space: 'other', name: 'a' }
    cluster.request('n1', session, parent, { resource })
    cluster.run(100)
    cluster.request('n1', session, child, { resource, parent })
    cluster.run(100)
    cluster.call('n1', session, leave)
    cluster.call('n1', session, { kind: 'give-up', locks: [child] })
    const unlock = cluster.call('n1', session, { kind: 'unlock', lock: parent })
    cluster.run(100)
    expect(cluster.completion('n1', session, unlock)?.outcome).toBe('unlocked')
  })
})

test('a flood of calls for a master that reads nothing waits, and does not fill the link', () => {
  const cluster = new SlowCluster()
  cluster.request('n2', cluster.session('n2'), 1, 'r')
  cluster.run(50)
  const session = cluster.session('n1')
  cluster.request('n1', session, 1, 'r')
  cluster.run(50)
  cluster.cut('n2')
  for (let lock = 2; lock < LINK_LIMITS.outboxMax / 3; lock += 1)
    cluster.request('n1', session, lock, 'r')
  expect(cluster.machine('n1').linkPending).toBe(LINK_LIMITS.outboxMax / 8)
  expect(cluster.kindsHeard('n1', session)).toEqual(['opened'])
})
