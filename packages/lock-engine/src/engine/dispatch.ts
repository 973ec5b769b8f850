/** Dispatches a lock message, remote or local, to the table that handles it. */

import type { Epoch, NodeId } from '@holdfast/primitives'
import { type ResourceKey, rootOf } from '../model/resource-key.ts'
import type { LockMessage } from '../protocol/lock-messages.ts'
import type { LockTables } from '../takeover/lock-tables.ts'

export interface Delivery {
  readonly from: NodeId
  /** The view that the sender had installed. Messages to and from directories count in that view only. */
  readonly epoch: Epoch
  readonly message: LockMessage
}

export function dispatch(tables: LockTables, { from, epoch, message }: Delivery): void {
  const { masters, directory, holders } = tables
  const isOfThisView = epoch === tables.view.epoch
  switch (message.kind) {
    case 'lookup':
      if (isOfThisView) directory.onLookup(from, message)
      break
    case 'retire':
      if (isOfThisView) directory.onRetire(from, message)
      break
    case 'retired':
      if (isOfThisView) masters.trees.retired(message.key)
      tables.activity.forget(message.key)
      break
    case 'master-is':
    case 'appointed':
      if (isOfThisView) onDirectoryAnswer(tables, from, message)
      break
    case 'taken':
      tables.movedTrees.taken(from, message.key, message.takenOver)
      break
    case 'request':
      if (!masters.onRequest(from, message, epoch)) correctDirectory(tables, rootOf(message.key))
      break
    case 'convert':
    case 'unlock':
    case 'cancel':
    case 'orphan':
    case 'took':
      masters.onHolder(from, message)
      break
    case 'adopted':
      holders.onAdopted(message.lock)
      break
    case 'heard':
      masters.trees.onDenialAck(from, message)
      break
    case 'let-go':
      tables.endedAdopters.onLetGo(from, message.lock)
      break
    default:
      if (message.kind === 'denied' && message.wasQueued === true)
        tables.send(from, { kind: 'heard', lock: message.lock, ask: message.ask })
      holders.onMaster(from, message, epoch)
  }
}

/** If this node is appointed, it becomes the master before the waiting requests are sent. */
function onDirectoryAnswer(
  { view, masters, holders }: LockTables,
  from: NodeId,
  answer: Extract<LockMessage, { readonly kind: 'master-is' | 'appointed' }>,
): void {
  const key = holders.lookupKey(from, answer.lock)
  if (key === undefined) return
  const mastery =
    answer.kind === 'appointed'
      ? { master: view.self, takenOver: masters.trees.appoint(key, answer.counter) }
      : { master: answer.master, takenOver: answer.takenOver }
  holders.onMastery(from, answer.lock, mastery)
}

/**
 * Call this for a name that this node does not master, as after a request for it. The entry of the name may be out of date, so
 * this node sends `retire` to the directory node. The node sends nothing while a transfer or its own lookup may still
 * make it the master.
 */
export function correctDirectory(tables: LockTables, key: ResourceKey): void {
  if (!tables.isOpen || tables.holders.isLookedUp(key)) return
  tables.send(tables.directoryOf(key), { kind: 'retire', key, counter: 0 })
}
