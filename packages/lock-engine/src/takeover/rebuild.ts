/** Rebuilds a resource that was taken over, from what its holders and a living former master report. */
import type { Epoch, NodeId } from '@holdfast/primitives'
import type { LockId } from '../lock-id.ts'
import { canWriteValue } from '../lock-mode.ts'
import { pass } from '../master/granting.ts'
import { newCopy } from '../master/new-copy.ts'
import type { MasterCopy, Resource } from '../master/resource.ts'
import { noteSurvival } from '../master/survival.ts'
import type { ResourceKey } from '../resource-key.ts'
import type { Master } from '../services.ts'
import { invalidated, written } from '../value-block.ts'
import { resolveConversions, restoreOrder } from './conversions-in-flight.ts'
import { survivingValue } from './surviving-value.ts'
import type { TransferRecord, UnlockInFlight } from './transfer.ts'

/** A lock that ended with the change of view, and what its unlock writes. */
export interface FinalWrite extends LockId {
  readonly key: ResourceKey
  readonly takenOver: Epoch
  readonly unlock: UnlockInFlight
  readonly adopted?: LockId
}

type LockRecord = Extract<TransferRecord, { readonly kind: 'lock' }>

/** Makes the copy of a lock that a holder reports. */
export function acceptLock(
  master: Master,
  resource: Resource,
  from: NodeId,
  record: LockRecord,
): MasterCopy {
  const { queued, unlock, granted, conversion, value, known } = record
  const copy = newCopy(resource, from, record, master.now - (queued?.waitedMs ?? 0))
  copy.queue = queueOf(record)
  copy.granted = granted
  copy.range = record.range
  copy.wanted = unlock === undefined ? queued : undefined
  copy.token = record.token
  copy.order = queued?.order ?? 0
  copy.demoted = record.demoted === true
  if (record.orphan === true) noteSurvival(copy, { orphan: true })
  if (record.adopted !== undefined) noteSurvival(copy, { adopted: { from: record.adopted } })
  copy.rebuilt = { conversion, write: 'due', value, known, unlock, partner: record.beside }
  if (resource.rebuilt !== undefined) {
    resource.rebuilt.known = Math.max(resource.rebuilt.known, known)
  }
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

/** All transfers have come: restores the queues and the value block, and grants what can be granted. */
export function finishRebuild(
  master: Master,
  resource: Resource,
  finalWrites: readonly FinalWrite[],
): void {
  restoreOrder(resource)
  resolveConversions(master, resource)
  resource.value = survivingValue(resource)
  for (const copy of resource.unlocking ?? []) endLock(resource, copy)
  for (const write of finalWrites) writeFinal(resource, write, write.unlock)
  for (const copy of resource.copies()) {
    if (copy.rebuilt?.conversion === undefined) copy.rebuilt = undefined
  }
  for (const copy of resource.granted) resource.notices.noteGranted(copy)
  for (const copy of resource.parts) resource.notices.noteGranted(copy)
  resource.rebuilt = undefined
  pass(master, resource, [undefined], 'taken-over')
}

/**
 * Frees a lock whose unlock was in flight when the master changed. The unlock itself follows the transfers,
 * and the master only has to answer it.
 */
function endLock(resource: Resource, copy: MasterCopy): void {
  const { granted, rebuilt } = copy
  copy.rebuilt = undefined
  copy.granted = undefined
  if (rebuilt?.unlock !== undefined && canWriteValue(granted)) {
    writeFinal(resource, copy, rebuilt.unlock)
  }
}

/**
 * Writes what an unlock in flight writes, unless the former master has done so. That is certain only if the
 * former master is alive: then this lock is among the writers that it handed over.
 */
function writeFinal(resource: Resource, lock: LockId, unlock: UnlockInFlight): void {
  const fromFormerMaster = resource.rebuilt?.fromFormerMaster
  if (fromFormerMaster === undefined) {
    // If the value is valid, a holder read it after this lock had gone.
    if (resource.value.valid || unlock.value === undefined) return
    resource.value = { ...invalidated(resource.value), bytes: unlock.value }
    return
  }
  const writer = fromFormerMaster.writers.find((one) => isSame(one, lock))
  if (writer === undefined) return
  const isFirst = (copy: MasterCopy): boolean =>
    writer.twin !== undefined && isSame(copy, writer.twin)
  if (unlock.isBackup === true && [...resource.copies()].some(isFirst)) return
  if (unlock.invalidate) resource.value = invalidated(resource.value)
  else if (unlock.value !== undefined) resource.value = written(resource.value, unlock.value)
}

function isSame(a: LockId, b: LockId): boolean {
  return a.holder === b.holder && a.lock === b.lock
}
