/**
 * Restores saved locks after a restart, while the node is still the only member.
 *
 * Invariant: a restored lock never conflicts with another grant. It goes through a `noQueue` request, or
 * before `open` through a reclaim, and both check for conflicts. Writing it straight into the tables could
 * put a saved EX orphan next to an EX that a client has already reclaimed.
 */

import { nameOf } from '../../model/resource-key.ts'
import { emptyValue } from '../../model/value-block.ts'
import type { Tables } from '../tables.ts'
import type { SavedLock, SavedRequest } from './saved-lock.ts'
import { restoreValue } from './values.ts'

/** See `LockEngine.restore`. */
export function restoreLock(
  tables: Tables,
  session: number,
  saved: SavedLock | SavedRequest,
): boolean {
  // The client itself remembers the queue position of a waiting request.
  if ('order' in saved) return true
  if (!tables.isOpen) return restoreBeforeOpen(tables, session, saved)
  const { token, heldMs = 0, value = emptyValue, orphan = false, ...params } = saved
  tables.holders.calls.restore(session, { ...params, kind: 'request', call: 0, noQueue: true })
  tables.handleOwnMessages()
  const held = tables.holders.registry.lockOf(session, saved.lock)
  const copy = held && tables.masters.copies.get(tables.view.self, held.number)
  if (held?.granted === undefined || copy === undefined) return false
  // The program keeps its token. Every later grant has a higher one, because the epoch has increased.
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

/** Clients reclaim their locks before the tables open, so the saved ones come back in the same way. */
function restoreBeforeOpen(tables: Tables, session: number, saved: SavedLock): boolean {
  const { value = emptyValue, useValue: _, orphan: __, ...entry } = saved
  const held = tables.reclaims.holder.restore(session, { ...entry, noted: value })
  tables.handleOwnMessages()
  if (held?.isReclaiming !== false) return false
  restoreValue(tables, { resource: nameOf(held.key), value, writers: [] })
  return true
}
