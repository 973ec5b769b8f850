import { PendingEntries } from '@holdfast/recovery/internal'
import { describeAwaited } from '@holdfast/session/internal'
import { expect, test } from 'vitest'
import { awaitedSessions, SessionWaitWatch } from '../../src/machine/status/awaited-sessions.ts'
import { redactReport } from '../../src/rights/field-rules.ts'

function pendingOf(ids: readonly string[]): PendingEntries {
  const pending = new PendingEntries()
  for (const [route, id] of ids.entries())
    pending.add({ id, route, node: 'n3', waitMs: 7_000, program: { name: 'billing', user: id } })
  pending.run(1, 0, () => Infinity)
  return pending
}

test('the list is bounded, and counts each known session once', () => {
  const awaited = awaitedSessions(pendingOf(['', ...'aabcdefghijklmnopqrst']), 2_000)
  expect(awaited).toMatchObject({ count: 20, sessions: { length: 16 }, waitMs: 5_000 })
  expect(describeAwaited(awaited)).toMatch(/^waits about 5 s more for session a of .*and 17 more$/)
  expect(describeAwaited(awaitedSessions(pendingOf(['']), 0))).toContain('for any sessions')
})

test('a wait is logged once, after a second', () => {
  const [watch, pending] = [new SessionWaitWatch(), pendingOf(['a'])]
  expect([0, 900, 1_000, 3_000].filter((now) => watch.check(pending, now))).toEqual([1_000])
})

test('a limited user does not see the sessions of others', () => {
  const status = { awaited: awaitedSessions(pendingOf(['ann', 'bob']), 0) }
  const viewer = { user: { name: 'ann' }, userOf: () => undefined }
  expect(redactReport({ status }, viewer).status.awaited.sessions).toMatchObject([{ id: 'ann' }])
})
