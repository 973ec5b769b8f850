/**
 * Grants a saved lock again after a restart of the node, while the node is still the only member. A saved request comes back
 * as a placeholder.
 */

import { emptyValue } from '../../model/value-block.ts'
import type { Tables } from '../tables.ts'
import type { SavedLock, SavedRequest } from './saved-lock.ts'

/** See `LockEngine.restore`. */
export function restoreLock(
  tables: Tables,
  session: number,
  saved: SavedLock | SavedRequest,
): boolean {
  if ('order' in saved) {
    const { order: _, ...terms } = saved
    // No program waits for this request, so it is in no deadlock.
    const placeholder = { ...terms, noQueue: false, noDeadlockWait: true }
    tables.holders.calls.restore(session, { ...placeholder, kind: 'request', call: 0 })
    tables.handleOwnMessages()
    return true
  }
  const { token, heldMs = 0, value = emptyValue, orphan = false, ...terms } = saved
  tables.holders.calls.restore(session, { ...terms, kind: 'request', call: 0, noQueue: true })
  tables.handleOwnMessages()
  const held = tables.holders.registry.lockOf(session, saved.lock)
  const copy = held && tables.masters.copies.get(tables.view.self, held.number)
  if (held?.granted === undefined || copy === undefined) return false
  // The program goes on with its token. Each later grant has a higher one, because the epoch has risen.
  const kept = token ?? held.token
  tables.holders.restoreGrant(held, kept, value, saved.useValue)
  tables.masters.restoreGrant(copy, kept, value)
  held.grantedAt -= heldMs
  copy.since -= heldMs
  if (!orphan) return true
  tables.holders.calls.leaveAsOrphan(held)
  tables.handleOwnMessages()
  return true
}
