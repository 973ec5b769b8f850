/**
 * Rebuilds a resource after a takeover, from the reports of its holders and, if it survived, its old master.
 *
 * Invariant: nothing is granted until adoptions, queue order, conversions in flight and the value block have
 * been resolved. Otherwise a waiter could be granted against a mode that its holder has already converted, or
 * read a stale value.
 */

import type { Epoch, NodeId } from '@holdfast/primitives'
import { grant, pass } from '../master/granting.ts'
import type { MasterServices } from '../master/master-services.ts'
import type { MasterTable } from '../master/master-table.ts'
import { newCopy } from '../master/new-copy.ts'
import { noteDemoted, noteOrder } from '../master/pending-call.ts'
import type { MasterCopy, WantingCopy } from '../master/resource.ts'
import { noteSurvival } from '../master/survival.ts'
import { alternateOf } from '../model/conversion.ts'
import { isSameLock, type LockId, lockKey } from '../model/lock-id.ts'
import { canWriteValue } from '../model/lock-mode.ts'
import type { ResourceKey } from '../model/resource-key.ts'
import { invalidated, written } from '../model/value-block.ts'
import { changesValue, type LockRecord, type UnlockInFlight } from '../protocol/transfer.ts'
import { forEachInSteps, type Job } from '../services/long-work.ts'
import { formersOf, joinPairs } from './adoption-pairs.ts'
import { resolveConversions, restoreOrder } from './conversions-in-flight.ts'
import type { RebuiltResource } from './rebuild-state.ts'
import { survivingValue } from './surviving-value.ts'

/** A lock that ended with the change of view, and what its unlock writes. */
export interface FinalWrite extends LockId {
  readonly key: ResourceKey
  readonly takenOver: Epoch
  readonly unlock: UnlockInFlight
  readonly adopted?: LockId
}

/** Makes the copy of a lock that a holder reports. */
export function acceptLock(
  master: MasterServices,
  rebuilt: RebuiltResource,
  from: NodeId,
  record: LockRecord,
): MasterCopy {
  const { resource } = rebuilt
  const { queued, unlock, granted, conversion, value, known, partner } = record
  const copy = newCopy(
    resource,
    from,
    record,
    master.now - (queued?.waitedMs ?? record.heldMs ?? 0),
  )
  copy.queue = queueOf(record)
  copy.granted = granted
  copy.range = record.range
  copy.wanted = unlock === undefined ? queued : undefined
  copy.token = record.token
  copy.grantedCall = record.call ?? 0
  if (queued !== undefined) noteOrder(copy, queued.order)
  if (record.demoted === true) noteDemoted(copy)
  if (record.orphan === true) noteSurvival(copy, { orphan: true })
  if (record.adopted !== undefined) noteSurvival(copy, { adopted: { from: record.adopted } })
  rebuilt.locks.set(copy, { conversion, write: 'due', value, known, unlock, partner })
  rebuilt.known = Math.max(rebuilt.known, known)
  if (unlock === undefined) resource.insert(copy)
  else {
    resource.unlocking ??= new Set()
    resource.unlocking.add(copy)
  }
  if (copy.wanted !== undefined) master.watch(copy)
  return copy
}

function queueOf({ granted, queued }: LockRecord): MasterCopy['queue'] {
  if (queued === undefined) return 'granted'
  return granted === undefined ? 'waiting' : 'converting'
}

/** All transfers have arrived: restores adoptions, queues and the value block, then grants what it can. */
export function* finishRebuild(
  master: MasterServices,
  table: MasterTable,
  rebuilt: RebuiltResource,
  finalWrites: readonly FinalWrite[],
): Job {
  const { resource } = rebuilt
  // All calls wait for this step, and most resources have nothing to resolve.
  const isSettled = finalWrites.length === 0 && hasOneLockAtRest(rebuilt)
  const writes = isSettled ? [] : yield* resolveLocks(master, table, rebuilt, finalWrites)
  // The report of an ended adopter does not say what its unlock wrote.
  const idle = writes.filter(
    ({ adopted, unlock }) => adopted === undefined && !changesValue(unlock),
  )
  resource.value = yield* survivingValue(rebuilt, idle)
  for (const copy of resource.unlocking ?? []) endLock(rebuilt, copy)
  for (const write of writes) writeFinal(rebuilt, write, write.unlock)
  for (const queue of [resource.granted, resource.parts])
    yield* forEachInSteps(queue, (copy) => resource.notices.noteGranted(copy))
  table.placeholders.place(resource)
  for (const copy of resource.converting) grantOutOfTurn(master, copy)
  pass(master, resource, [undefined])
}

function hasOneLockAtRest({ resource, locks }: RebuiltResource): boolean {
  const copy = resource.granted.first ?? resource.parts.first
  if (copy === undefined || resource.size > 1 || resource.unlocking !== undefined) return false
  const lock = locks.get(copy)
  return (copy.survival ?? lock?.conversion ?? lock?.partner) === undefined
}

/** Resolves adoptions, queue order and conversions in flight. Returns the final writes that count. */
function* resolveLocks(
  master: MasterServices,
  table: MasterTable,
  rebuilt: RebuiltResource,
  finalWrites: readonly FinalWrite[],
): Job<readonly FinalWrite[]> {
  const { resource } = rebuilt
  // A former lock must not overwrite the value of its adopter.
  const formers = yield* formersOf(resource.allCopies())
  const writes = finalWrites.filter((write) => !formers.has(lockKey(write)))
  yield* joinPairs(table, rebuilt, finalWrites)
  yield* restoreOrder(resource)
  yield* resolveConversions(master, rebuilt)
  return writes
}

/**
 * Grants a conversion that no granted lock blocks, wherever it is in the queue. The old order cannot be restored in
 * every case, and a wrong order could block all conversions for ever.
 */
function grantOutOfTurn(master: MasterServices, copy: WantingCopy): void {
  const { resource, wanted } = copy
  const mode = [wanted.mode, alternateOf(wanted)].find(
    (one) => one !== undefined && !resource.isBlocked(copy, one, wanted.range),
  )
  if (mode !== undefined) grant(master, copy, mode)
}

/**
 * Frees a lock whose unlock was in flight when the master changed. The unlock itself follows the transfers,
 * and the master only has to answer it.
 */
function endLock(rebuilt: RebuiltResource, copy: MasterCopy): void {
  const unlock = rebuilt.locks.get(copy)?.unlock
  if (unlock !== undefined && canWriteValue(copy.granted)) writeFinal(rebuilt, copy, unlock)
  copy.granted = undefined
}

/**
 * Applies what an unanswered unlock writes to the value block. After a handover the write counts only when the handover names
 * this lock as a writer. Without a handover the master cannot tell whether the write is the newest. So the bytes replace only
 * a value that is not valid, and stay not valid.
 */
function writeFinal(rebuilt: RebuiltResource, lock: LockId, unlock: UnlockInFlight): void {
  const { resource, handedOver } = rebuilt
  if (!changesValue(unlock)) return
  if (handedOver === undefined) {
    // If the value is valid, a holder read it after this lock had gone.
    if (resource.value.valid || unlock.value === undefined) return
    resource.value = { ...invalidated(resource.value), bytes: unlock.value }
    return
  }
  if (!handedOver.writers.some((one) => isSameLock(one, lock))) return
  if (unlock.invalidate) resource.value = invalidated(resource.value)
  else if (unlock.value !== undefined) resource.value = written(resource.value, unlock.value)
}
