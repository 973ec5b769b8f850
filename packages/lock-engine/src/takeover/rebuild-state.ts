/**
 * Temporary state from which a new master rebuilds a resource after a takeover. No copy or resource points to
 * it: `MasterTakeover` owns it, and drops it when the tree opens.
 */

import type { DueWrite } from '../master/copy-fields.ts'
import type { MasterCopy, Resource } from '../master/resource.ts'
import type { LockId } from '../model/lock-id.ts'
import { canWriteValue } from '../model/lock-mode.ts'
import type { ValueBlock } from '../model/messages.ts'
import { emptyValue } from '../model/value-block.ts'
import type { ConversionInFlight, UnlockInFlight, WriterRecord } from '../protocol/transfer.ts'

export interface RebuiltResource {
  readonly resource: Resource
  readonly locks: Map<MasterCopy, RebuiltLock>
  /** The newest sequence number of the value block that any holder knows. */
  known: number
  handedOver: Handover | undefined
}

/** From an old master that is alive: the value block, and every lock in PW or EX. */
interface Handover {
  readonly value: ValueBlock
  readonly writers: WriterRecord[]
  /** These locks have adopters, so they write nothing. */
  readonly adopted: WriterRecord[]
  /** Indexes into `writers`, by session id and lock number. Built by the first reclaim. */
  byName?: ReadonlyMap<string, number>
}

/** The fields of a holder's record that the copy does not have. */
export interface RebuiltLock {
  /** A conversion that the old master may have carried out. */
  readonly conversion: ConversionInFlight | undefined
  /** Whether that conversion must still write the value block. */
  write: DueWrite
  /** The value block as the holder last read or wrote it. */
  value: ValueBlock | undefined
  /** The newest sequence number of the value block that the holder knows. */
  readonly known: number
  unlock: UnlockInFlight | undefined
  /** As in `LockRecord`. */
  readonly partner: LockId | undefined
}

/** The handover of a resource that had no value block at its old master. Each write in flight is still due. */
export function emptyHandover(resource: Resource): Handover {
  const writers = [...resource.allCopies()]
    .filter(({ granted }) => canWriteValue(granted))
    .map(({ holder, lock }) => ({ holder, lock, done: 0 }))
  return { value: emptyValue, writers, adopted: [] }
}

export function newRebuilt(resource: Resource): RebuiltResource {
  return { resource, locks: new Map(), known: 0, handedOver: undefined }
}
