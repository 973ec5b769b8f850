// examples/alone.ts
import { createLockEngine } from '@holdfast/lock-engine'

const engine = createLockEngine()
const members = [{ id: 1, joined: 1, eligible: true, weight: 1 }]
engine.install({ epoch: 1, lastActive: 0, self: 1, members, notes: [] }, 0)
engine.resume()
engine.activate(0)
engine.open(0)

const resource = { space: 'bank', name: 'account/7' }
const terms = { mode: 'EX', noQueue: false, useValue: false, notify: true } as const
for (const session of [1, 2]) {
  engine.handle({ kind: 'session-opened', session, label: `teller-${session}` }, 0)
  const call = { kind: 'request', call: 1, lock: 1, resource, ...terms } as const
  engine.handle({ kind: 'call', session, call }, 0)
}
engine.handle({ kind: 'call', session: 1, call: { kind: 'unlock', call: 2, lock: 1 } }, 0)

// Session 1 is granted, hears that it blocks, and unlocks. Session 2 is granted.
export const outputs: readonly unknown[] = engine.drain()
