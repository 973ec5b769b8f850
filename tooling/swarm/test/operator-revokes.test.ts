import { expect, test, vi } from 'vitest'
import type { Stage } from '../src/schedules/script/stage.ts'
import { revokeOne } from '../src/schedules/sessions/operator-revokes.ts'

/** A node with one lock, and an operator who picks that lock or its whole session. */
function revoke(given: { isOrphan: boolean; takesLock: boolean }) {
  const held = [{ session: 1, lock: 2, resource: { space: 'a', name: 'r' }, unlocking: false }]
  const engine = { held: () => held, isOrphan: () => given.isOrphan }
  const node = { name: 'n1', state: 'running', machine: { engine }, give: vi.fn() }
  const random = {
    pick: ([first]: unknown[]) => first,
    chance: () => given.takesLock,
    below: () => 0,
  }
  const world = { faultLog: { add: () => undefined }, revokesOrphan: vi.fn() }
  revokeOne({ random, world, others: () => [node], when: vi.fn() } as unknown as Stage, false)
  return world.revokesOrphan.mock.calls
}

test('the checkers hear of a revocation that frees an orphan, and of no other', () => {
  expect(revoke({ isOrphan: true, takesLock: true })).toEqual([['a/r']])
  expect(revoke({ isOrphan: true, takesLock: false })).toEqual([])
  expect(revoke({ isOrphan: false, takesLock: true })).toEqual([])
})
