import type { LockEngine } from '../../src/index.ts'
import type { EngineMember } from '../../src/internal.ts'

const alone: readonly EngineMember[] = [{ id: 1, joined: 1, eligible: true, weight: 1 }]

/** Makes the engine node 1 of an open first view, for tests that drive one engine by hand. */
export function openFirstView(engine: LockEngine, members = alone): void {
  engine.install({ epoch: 1, lastActive: 0, self: 1, members, notes: [] }, 0)
  engine.resume()
  engine.activate(0)
  engine.open(0)
}
