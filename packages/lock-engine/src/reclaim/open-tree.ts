/**
 * Handles a reclaim on a tree that is in service (an open tree), where the master's copy is authoritative.
 *
 * Invariant: a reclaim can only rebind an existing copy to the session's new node, and downgrade it. It never
 * creates or upgrades a grant. Otherwise a client whose EX had been freed and granted to another could get it
 * back just by claiming it. That client gets `reclaim-gone`.
 */

import type { NodeId } from '@holdfast/primitives'
import { defined } from '@holdfast/primitives/internal'
import { forgetNotified, pass, watchHolder } from '../master/granting.ts'
import { convertDown, withdraw } from '../master/operations.ts'
import { forgetPending, heldOf, noteDemoted, orderOf } from '../master/pending-call.ts'
import type { MasterCopy } from '../master/resource.ts'
import { isRetained, noteSurvival } from '../master/survival.ts'
import { neverWaits } from '../model/conversion.ts'
import { traits } from '../model/flags.ts'
import { canWriteValue } from '../model/lock-mode.ts'
import type { LockParams } from '../model/lock-params.ts'
import { isSame } from '../model/range.ts'
import type { Reclaim, Reclaimed } from '../protocol/route-messages.ts'
import type { LockRecord } from '../protocol/transfer.ts'
import type { ReclaimTables } from './tables.ts'

export function reclaimInOpenTree(tables: ReclaimTables, from: NodeId, reclaim: Reclaim): void {
  const { record } = reclaim
  const copy = copyOf(tables, record)
  if (copy?.placed !== true || !catchUp(tables, copy, reclaim)) {
    tables.send(from, { kind: 'reclaim-gone', lock: record.lock })
    return
  }
  const clientKnowsGrant = record.granted !== undefined
  rebind(tables, copy, from, record)
  if (clientKnowsGrant) tables.masters.adoptions.onTook(copy)
  tables.send(
    from,
    reclaimed(
      copy,
      clientKnowsGrant ? { held: heldOf(copy), adopted: copy.survival?.adopted?.from } : {},
    ),
  )
  // A blocking notification may have been lost with the previous node, and the deadlock search knew the lock
  // under another party.
  forgetNotified(copy)
  if (copy.wanted === undefined) copy.resource.notices.noteGranted(copy)
  if (copy.wanted === undefined) watchHolder(tables, copy)
  else tables.watch(copy)
  pass(tables, copy.resource, [copy.wanted === undefined ? 'nothing' : copy.wanted.range])
}

/** Finds the reclaimed lock's copy by session id and lock number. */
export function copyOf(
  { masters }: ReclaimTables,
  { route, sessionLock, key }: LockRecord,
): MasterCopy | undefined {
  const copy = route && masters.copies.routes.find(route, sessionLock)
  return copy?.resource.key === key ? copy : undefined
}

/**
 * Brings the copy up to date with the client's state. Returns false if the client claims more than the lock
 * holds.
 */
function catchUp(tables: ReclaimTables, copy: MasterCopy, { record, converts }: Reclaim): boolean {
  const { granted: mode, range, call = 0 } = record
  if (copy.granted === undefined) return mode === undefined
  if (copy.wanted !== undefined && (converts === undefined || copy.wanted.call !== converts)) {
    // The client has seen this conversion complete, or is not replaying it.
    forgetPending(copy)
    withdraw(tables, copy)
  }
  if (mode === undefined) return true
  if (call > copy.grantedCall) {
    if (
      copy.wanted !== undefined ||
      !neverWaits({ mode: copy.granted, range: copy.range }, { mode, range })
    )
      return false
    applyLostDownConversions(tables, copy, record)
  }
  if (converts === undefined) return copy.granted === mode && isSame(copy.range, range)
  // The master may have demoted the lock, and then denied the conversion.
  if (record.conversion?.demote === true && copy.granted === 'NL' && mode !== 'NL')
    noteDemoted(copy)
  return true
}

/**
 * A holder completes down-conversions locally, so the client may know of some whose messages were lost with
 * that node.
 */
function applyLostDownConversions(
  tables: ReclaimTables,
  copy: MasterCopy,
  record: LockRecord,
): void {
  const { granted: mode = 'NL', range, flags, priority, call, known, value } = record
  const { resource } = copy
  if (canWriteValue(copy.granted) && known > resource.value.sequence) {
    resource.value =
      value?.sequence === known ? value : { ...resource.value, sequence: known, valid: false }
  }
  convertDown(
    tables,
    copy,
    defined<LockParams>({ mode, range, flags: flags & traits, priority, call }),
  )
}

/** Rebinds the copy to its new holder. The lock keeps its queue position, token and age. */
export function rebind(
  { masters }: ReclaimTables,
  copy: MasterCopy,
  holder: NodeId,
  record: LockRecord,
): void {
  const { resource } = copy
  // A retained lock is not indexed for blocking callbacks, so reinsert it.
  const needsReinsert = isRetained(copy) && copy.placed && copy.queue === 'granted'
  if (needsReinsert) resource.remove(copy)
  masters.copies.delete(copy)
  noteSurvival(copy, { retained: false })
  copy.holder = holder
  copy.lock = record.lock
  copy.session = record.session
  copy.attempt = record.ask
  copy.grantedAttempt = copy.grantedCall > (record.call ?? 0) ? record.ask : 0
  copy.version = resource.tree.nextVersion()
  masters.copies.add(copy)
  if (needsReinsert) resource.insert(copy)
}

export function reclaimed(
  copy: MasterCopy,
  more: { readonly [Field in 'held' | 'adopted']?: Reclaimed[Field] | undefined },
): Reclaimed {
  const { lock, wanted, resource } = copy
  const order = wanted && orderOf(copy)
  return defined<Reclaimed>({
    kind: 'reclaimed',
    lock,
    takenOver: resource.tree.takenOver,
    order,
    ...more,
  })
}
