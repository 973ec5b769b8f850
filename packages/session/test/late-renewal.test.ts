import { expect, test } from 'vitest'
import { SessionLease } from '../src/connection/session-lease.ts'

// The survivor of two nodes on a store cannot renew its lease until it has evicted the other.
test.each([1_700, 1_950, 2_100, 2_200])(
  'a session whose node renews its lease of 2,400 ms only after %d ms keeps its own',
  (renewedAt) => {
    const lease = new SessionLease(100)
    lease.begin(10_000, 0)
    let call = 0
    for (let now = 0; now < 3_000; now = lease.pingBy) {
      if (now > 0) expect(lease.until).toBeGreaterThan(now)
      call += 1
      lease.asked({ call, at: now, after: 0, unread: 0 })
      lease.answered({ call, authorityMs: now < renewedAt ? 2_400 - now : 2_400 }, now)
    }
    expect(call).toBeLessThan(14)
  },
)
