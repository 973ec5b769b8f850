import { expect, test } from 'vitest'
import { StandIn } from '../src/machine/keepalive.ts'
import { SessionLease } from '../src/failover/session-lease.ts'
import { KEEPALIVE_CALL } from '../src/failover/types.ts'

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

test.each([1_700, 1_950, 2_100, 2_200])(
  'so does the session of a blocked program, after %d ms',
  (renewedAt) => {
    const lease = new SessionLease(100)
    const standIn = new StandIn({ pingMsMax: 400, mayBlockMs: 60_000 }, -400)
    lease.begin(10_000, 0)
    for (let now = 0; now < 3_000;) {
      if (now > 0) expect(lease.until).toBeGreaterThan(now)
      standIn.ping(now)
      const authorityMs = now < renewedAt ? 2_400 - now : 2_400
      // A thread sets its timer before the pong arrives.
      now += standIn.pauseMs
      const update = standIn.answer({ kind: 'pong', call: KEEPALIVE_CALL, authorityMs })
      standIn.heardNews(update)
      lease.applyUpdate(update)
    }
  },
)
