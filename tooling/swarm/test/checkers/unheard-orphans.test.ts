import { createRandom } from '@holdfast/primitives'
import { clientLimits } from '@holdfast/session/internal'
import { expect, test } from 'vitest'
import { createOrphans } from '../../src/checkers/orphans.ts'
import { createClient } from '../../src/client/client.ts'
import { createConnection } from '../../src/client/connection.ts'
import { belief, grant } from './made-up.ts'

/** A client has asked for a persistent lock, and its node says nothing. */
function waitingClient() {
  const orphans = createOrphans()
  const clock = { now: () => 80, at: () => undefined, random: createRandom(1) }
  const node = { name: 'n1', incarnation: 'n1-1', give: () => undefined }
  const link = { ...clock, node, session: 1, label: 'a' }
  let tell: (event: object) => void
  const client = createClient({
    ...clock,
    name: 'a',
    clockRate: 1,
    clockOffsetMs: 0,
    limits: clientLimits({}),
    outliveMs: 1_000,
    isClosing: () => false,
    tell: new Proxy(orphans, { get: (hooks, name) => hooks[name] ?? (() => undefined) }),
    connect(_, events) {
      tell = events.onEvent
      return createConnection(
        { ...link, cutUntil: () => 0, latency: { kind: 'constant', ms: 1 } },
        events,
      )
    },
  })
  client.open()
  tell({ kind: 'opened', session: 'n1/1', node: 'n1', leaseMs: 4_000 })
  const terms = { mode: 'EX', persistent: true, noQueue: false, useValue: false, notify: false }
  client.request({ resource: { space: 'a', name: 'r' }, ...terms })
  const adopt = () => orphans.onGrant?.(grant(belief('adopter'), 'EX', { adopted: true }))
  return { client, adopt }
}

test.each([
  ['hang', 'cut'],
  ['cut', 'hang'],
])('after %s and %s the request may be one orphan, of which nobody hears', (...steps) => {
  const { client, adopt } = waitingClient()
  for (const step of steps) client[step](12_000)
  adopt()
  expect(adopt).toThrow(/nobody left/)
})

test.each(['hang', 'cut'])('after %s alone the client has left nothing', (step) => {
  const { client, adopt } = waitingClient()
  client[step](12_000)
  expect(adopt).toThrow(/nobody left/)
})
