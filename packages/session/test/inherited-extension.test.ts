import { expect, test } from 'vitest'
import { SessionLease } from '../src/failover/session-lease.ts'

function renew(lease, at, more) {
  lease.begin(10_000, at)
  lease.asked({ call: 1, at })
  lease.answered({ call: 1, authorityMs: 2_000, ...more }, at)
  return lease
}

test.for([0, 100])('later offers restore the old expiry, less a clock jump of %i ms', (lostMs) => {
  const last = renew(new SessionLease(0), 0, { extendedMs: 9_900 })
  const next = renew(new SessionLease(0), 10, { offeredMs: 9_000 })
  next.inherit(last)
  expect(next.until).toBeLessThan(last.until)
  next.age(lostMs, 20)
  expect(renew(next, 1_000, { offeredMs: 9_900 }).until).toBe(last.until - lostMs)
})

test.for([
  { when: 'at the confirm', before: {}, after: [] },
  { when: 'after it', before: { offeredMs: 1_000 }, after: [{}] },
])(
  'after a pong without an offer $when, offers count only once registered',
  ({ before, after }) => {
    const last = renew(new SessionLease(0), 0, { extendedMs: 9_900 })
    const next = renew(new SessionLease(0), 10, before)
    next.inherit(last)
    for (const pong of after) renew(next, 1_500, pong)
    renew(next, 2_000, { offeredMs: 9_900 })
    expect(next.until).toBe(next.baseUntil)
    next.onRegistered()
    expect(next.until).toBeGreaterThan(last.until)
  },
)
