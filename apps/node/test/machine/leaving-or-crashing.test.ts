// @module-tag slow
/** A holder cannot move its lock to another node. The next one gets it sooner after a graceful shutdown than after a crash. */
import type { MembershipTiming } from '@holdfast/membership'
import { TIMINGS } from '@holdfast/membership/internal'
import { describe, expect, test } from 'vitest'
import { isSweep } from '../support/sweep.ts'
import { MachineCluster } from './cluster.ts'

const names = ['n1', 'n2', 'n3']

interface Stop {
  readonly timing: MembershipTiming
  readonly how: 'leave' | 'crash'
  /** Above 0 for a holder on another machine, whose locks outlive its connection. */
  readonly outliveMs: number
  /** When the node stops, as a part of the time between two heartbeats. */
  readonly phase: number
  /** How long a message between nodes takes. */
  readonly latencyMs?: number
}

/** The holder on n3 pings until its session ends, and then closes its connection. Returns the time until the next grant. */
function handOnMs({ timing, how, outliveMs, phase, latencyMs = 1 }: Stop): number {
  const cluster = new MachineCluster(names, {}, { timing }).ready()
  const [holder, waiter] = [cluster.session('n3'), cluster.session('n2')]
  if (outliveMs > 0) cluster.call('n3', holder, { kind: 'ticket', ticket: 'a-ticket', outliveMs })
  cluster.take('n3', holder, 1, 'job')
  const asked = cluster.request('n2', waiter, 1, 'job')
  let trustedUntil = 0
  const live = (): void => {
    cluster.ping('n2', waiter)
    cluster.ping('n3', holder)
    const last = cluster.heard('n3', holder).at(-1)
    if (last?.kind === 'pong') trustedUntil = Math.max(trustedUntil, last.sent + last.authorityMs)
    if (last?.kind === 'closed')
      cluster.give('n3', { kind: 'session-gone', session: holder, isDead: outliveMs === 0 })
  }
  cluster.run((2 + phase) * timing.heartbeatMs)
  live()
  cluster.latencyMs = latencyMs
  if (how === 'leave') cluster.give('n3', { kind: 'leave' })
  else cluster.crash('n3')
  const tookMs = cluster.runUntil(() => {
    live()
    return cluster.isGranted('n2', waiter, asked)
  })
  if (outliveMs > 0) expect(cluster.now).toBeGreaterThanOrEqual(trustedUntil)
  return tookMs
}

describe.each(['default', 'fast', 'wan'] as const)('with the timing %s', (name) => {
  test.each([
    ['on the machine of its node', 0],
    ['on another machine', 10_000],
  ])('an orderly stop hands on the lock of a holder %s sooner than a crash', (_, outliveMs) => {
    for (const phase of isSweep ? [0, 0.3, 0.6, 0.9] : [0, 0.9]) {
      const stop = { timing: TIMINGS[name], outliveMs, phase }
      expect(handOnMs({ ...stop, how: 'leave' })).toBeLessThan(handOnMs({ ...stop, how: 'crash' }))
    }
  })
})

test('so it does when the nodes are slow to take its resources over', () => {
  const stop = { timing: TIMINGS.default, outliveMs: 10_000, phase: 0, latencyMs: 60 }
  expect(handOnMs({ ...stop, how: 'leave' })).toBeLessThan(handOnMs({ ...stop, how: 'crash' }))
})
