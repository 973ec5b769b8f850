import { expect, test } from 'vitest'
import { NodeConnection } from '../src/failover/node-connection.ts'
import { SessionTimeout } from '../src/failover/session-timeout.ts'

/** The first ping at the next node, for a holder that got its last offer at 0. */
function pingAt(now: number) {
  const calls = []
  const [last, next] = [1, 2].map(
    (connection) => new NodeConnection({ connection }, 0, ({ call }) => calls.push(call)),
  )
  last.open({ leaseMs: 10_000 }, 0)
  last.ping(0)
  last.onPong({ ...calls[0], kind: 'pong', authorityMs: 3_000, extendedMs: 10_000 }, 1)
  new SessionTimeout({ limits: {} }, { isEmpty: false }, {}).beforeAttach(next, last, now)
  next.ping(now)
  return calls.at(-1)
}

test('a failover asks for the session timeout at once while an offer lasts', () => {
  expect(pingAt(8_000)).toMatchObject({ kind: 'ping', timeoutMs: 10_000 })
})

test('after the last offer, the next node may have been rolled back, and would refuse the field', () => {
  expect(pingAt(10_000)).not.toHaveProperty('timeoutMs')
})
