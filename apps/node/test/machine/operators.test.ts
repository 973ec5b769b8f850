import type { SessionEvent } from '@holdfast/session'
import { REVOKED_MAX } from '@holdfast/session/internal'
import { beforeEach, describe, expect, test } from 'vitest'
import { MachineCluster, named } from './cluster.ts'

let cluster: MachineCluster
let owner: number
let operator: number

beforeEach(() => {
  cluster = new MachineCluster()
  cluster.run(5_000)
  owner = cluster.session('n1')
  operator = cluster.session('n2')
  cluster.call('n1', owner, { kind: 'introduce', name: 'billing-7', host: 'host-3', pid: 412 })
  cluster.call('n2', operator, { kind: 'introduce', name: 'alice' })
})

function held(lock: number, name: string): void {
  const call = cluster.request('n1', owner, lock, name)
  cluster.run(50)
  expect(cluster.completion('n1', owner, call)?.outcome).toBe('granted')
}

/** What the operator is answered. */
function answer(call: number): SessionEvent | undefined {
  cluster.run(50)
  return cluster.answer('n2', operator, call)
}

describe('a query', () => {
  test('for locks names the program, whichever node is asked', () => {
    held(7, 'payroll')
    const query = { kind: 'query', what: 'locks', scope: 'cluster' } as const
    expect(answer(cluster.call('n2', operator, query))).toMatchObject({
      locks: [{ node: 'n1', lock: 7, program: { name: 'billing-7', host: 'host-3', pid: 412 } }],
    })
  })

  test('for locks names the program that left an orphan, after many other sessions', () => {
    cluster.request('n1', owner, 7, { persistent: true })
    cluster.run(50)
    cluster.call('n1', owner, { kind: 'close' })
    cluster.run(50)
    for (let count = 0; count < 300; count += 1) {
      cluster.call('n1', cluster.session('n1'), { kind: 'close' })
    }
    const query = { kind: 'query', what: 'locks', scope: 'cluster' } as const
    expect(answer(cluster.call('n2', operator, query))).toMatchObject({
      locks: [{ orphan: true, program: { name: 'billing-7', host: 'host-3', pid: 412 } }],
    })
  })

  test('for sessions gives those of each member in turn, with their locks', () => {
    held(7, 'payroll')
    cluster.request('n2', operator, 1, 'payroll')
    const found: unknown[] = []
    let after: { readonly after?: string } = {}
    for (let page = 0; page < 3; page += 1) {
      const report = answer(
        cluster.call('n2', operator, { kind: 'query', what: 'sessions', ...after }),
      )
      if (report?.kind !== 'report') throw new Error('that is no report')
      found.push(...(report.sessions ?? []))
      after = report.next === undefined ? {} : { after: report.next }
    }
    expect(after).toEqual({})
    expect(found).toMatchObject([
      { node: 'n1', session: String(owner), program: { name: 'billing-7' }, held: 1, waiting: 0 },
      { node: 'n2', session: String(operator), program: { name: 'alice' }, held: 0, waiting: 1 },
    ])
  })

  test('is answered without the names when the node of the session does not answer', () => {
    held(7, 'payroll')
    const other = cluster.session('n2')
    const call = cluster.request('n2', other, 1, 'mine')
    cluster.run(50)
    expect(cluster.completion('n2', other, call)?.outcome).toBe('granted')
    cluster.cut('n1')
    const query = { kind: 'query', what: 'sessions', after: '1-0' } as const
    const asked = cluster.call('n2', operator, query)
    cluster.run(1_100)
    expect(answer(asked)).toMatchObject({ sessions: [], partial: true })
  })

  test('gets a partial page when the member of its cursor has gone', () => {
    const asked = cluster.call('n2', operator, { kind: 'query', what: 'sessions', after: '9-0' })
    expect(answer(asked)).toMatchObject({ sessions: [], partial: true })
  })
})

describe('an operator who takes', () => {
  test('a session has its owner told at once, and its locks freed when that has heard', () => {
    held(7, 'payroll')
    cluster.ping('n1', owner)
    const next = cluster.request('n2', operator, 1, 'payroll')
    const revoke = { kind: 'revoke', target: `n1/${owner}`, why: 'it hangs' } as const
    expect(answer(cluster.call('n2', operator, revoke))).toMatchObject({ kind: 'revoked' })
    expect(cluster.heard('n1', owner).at(-1)).toEqual({
      kind: 'closed',
      reason: 'revoked',
      detail: 'by alice: it hangs',
    })
    expect(cluster.completion('n2', operator, next)).toBeUndefined()
    cluster.give('n1', { kind: 'session-gone', session: owner, isDead: true })
    cluster.run(50)
    expect(cluster.completion('n2', operator, next)?.outcome).toBe('granted')
  })

  test.each([
    { confirms: true, freeAfterMs: 50 },
    { confirms: false, freeAfterMs: 4_000 },
  ])('a session gains nothing from its broken connection: %o', ({ confirms, freeAfterMs }) => {
    const ticket = 'a-ticket-of-this-test'
    cluster.call('n1', owner, { kind: 'ticket', ticket, outliveMs: 10_000 })
    held(7, 'payroll')
    cluster.ping('n1', owner)
    const next = cluster.request('n2', operator, 1, 'payroll')
    answer(cluster.call('n2', operator, { kind: 'revoke', target: `n1/${owner}` }))
    if (confirms) cluster.call('n1', owner, { kind: 'close' })
    cluster.give('n1', { kind: 'session-gone', session: owner, isDead: false })
    expect(answer(next) !== undefined).toBe(confirms)
    cluster.run(freeAfterMs)
    expect(answer(next)).toMatchObject({ outcome: 'granted' })
  })

  test('a broken connection does not tell that a program on another machine has heard of it', () => {
    cluster.call('n1', owner, { kind: 'ticket', ticket: 'a-ticket-of-this-test', outliveMs: 2_000 })
    held(1, 'payroll')
    cluster.ping('n1', owner)
    const pingedAt = cluster.now
    const next = cluster.request('n2', operator, 1, 'payroll')
    answer(cluster.call('n2', operator, { kind: 'revoke', target: `n1/${owner}` }))
    cluster.give('n1', { kind: 'session-gone', session: owner, isDead: false })
    cluster.runUntil(() => cluster.completion('n2', operator, next) !== undefined)
    expect(cluster.now - pingedAt).toBeGreaterThanOrEqual(2_000)
  })

  test.each([
    [3, { kind: 'revoking', locks: [1, 2, 3] }],
    [REVOKED_MAX + 1, { kind: 'closed', reason: 'revoked' }],
  ])(
    'an answer that forgets some of %d locks gets an event that a program can read',
    (count, event) => {
      held(1, 'top')
      for (let lock = 2; lock <= count; lock += 1) {
        cluster.request('n1', owner, lock, { ...named(lock), parent: 1 })
      }
      cluster.call('n1', owner, { kind: 'give-up', locks: [1, 2, 1] })
      expect(cluster.heard('n1', owner).at(-1)).toMatchObject(event)
    },
  )

  test('a lock leaves the others of the session, and waits until the owner has given it up', () => {
    held(7, 'payroll')
    held(8, 'other')
    const before = cluster.heard('n1', owner).find((event) => 'token' in event)
    const next = cluster.request('n2', operator, 1, 'payroll')
    answer(cluster.call('n2', operator, { kind: 'revoke', target: `n1/${owner}#7` }))
    expect(cluster.heard('n1', owner).at(-1)).toEqual({
      kind: 'revoking',
      locks: [7],
      detail: 'by alice',
    })
    expect(cluster.completion('n2', operator, next)).toBeUndefined()
    cluster.call('n1', owner, { kind: 'give-up', locks: [7] })
    const granted = answer(next)
    expect(granted).toMatchObject({ outcome: 'granted' })
    const tokens = [before, granted].map((event) => (event as { token?: bigint }).token ?? 0n)
    expect(tokens[1]).toBeGreaterThan(tokens[0] ?? 0n)
    expect(cluster.machine('n1').engine.countsOf(owner)).toEqual({ held: 1, waiting: 0 })
  })

  test('an orphan frees it, and the log names both programs', () => {
    cluster.request('n1', owner, 7, { ...named('payroll'), persistent: true })
    cluster.run(50)
    cluster.call('n1', owner, { kind: 'close' })
    const next = cluster.request('n2', operator, 1, 'payroll')
    expect(answer(next)).toBeUndefined()
    cluster.call('n2', operator, { kind: 'revoke', target: `n1/${owner}#7`, why: 'it is stale' })
    expect(answer(next)).toMatchObject({ outcome: 'granted' })
    expect(cluster.nodes.get('n1')?.facts.map(({ fact }) => fact)).toContainEqual({
      kind: 'revoked',
      target: `n1/${owner}#7`,
      program: 'billing-7 on host-3 (pid 412)',
      detail: 'by alice: it is stale',
    })
  })

  test.each([
    ['n1', 'is no session and no lock'],
    ['n9/1', 'n9 is no member'],
    ['n1/999', 'there is no such session'],
    ['n1/1#999', 'no such lock'],
  ])('%s is told what is wrong', (target, words) => {
    expect(answer(cluster.call('n2', operator, { kind: 'revoke', target }))).toMatchObject({
      kind: 'refused',
      reason: expect.stringContaining(words),
    })
  })
})
