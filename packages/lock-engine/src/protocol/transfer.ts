/**
 * The records that nodes send each other after a change of view. Recovery carries them, and gives them to
 * `accept`.
 */

import type { Epoch, NodeId } from '@holdfast/primitives'
import {
  type Check,
  hasShape,
  isFlag,
  isListOf,
  isOpenUnion,
  isText,
  isToken,
  isUint,
} from '@holdfast/primitives/internal'
import { flagsMax } from '../model/flags.ts'
import type { LockId } from '../model/lock-id.ts'
import type { LockMode } from '../model/lock-mode.ts'
import type { LockParams } from '../model/lock-params.ts'
import type { LockRange, ValueBlock } from '../model/messages.ts'
import { isRange } from '../model/range.ts'
import { isKey, type ResourceKey } from '../model/resource-key.ts'
import type { Route } from '../model/route.ts'
import type { Mastery } from '../model/view.ts'
import {
  isLabel,
  isLockId,
  isMode,
  isOwner,
  isPriority,
  isValue,
  paramsShape,
} from './lock-messages.ts'

/** A piece of lock state that one node sends to another after a view change. */
export type TransferRecord =
  /** A holder to the new master: one lock, as the old master last confirmed it. */
  | {
      readonly kind: 'lock'
      readonly key: ResourceKey
      readonly takenOver: Epoch
      readonly lock: number
      readonly ask: number
      readonly session: number
      readonly sessionLock: number
      readonly flags: number
      readonly priority?: number
      readonly owner?: string
      readonly label?: string
      /** The session's number of the parent lock. */
      readonly parent?: number
      readonly granted?: LockMode
      /** How long the lock has had that mode. The lock keeps its age. */
      readonly heldMs?: number
      readonly range?: LockRange
      readonly token?: bigint
      /** A request or conversion that the old master had queued. */
      readonly queued?: QueuedRecord
      readonly conversion?: ConversionInFlight
      /** The pending conversion has demoted the lock to NL. */
      readonly demoted?: boolean
      readonly unlock?: UnlockInFlight
      readonly orphan?: boolean
      /** The former lock that this lock has adopted. Its holder may not know that, and report it too. */
      readonly adopted?: LockId
      /** For an orphan that its master has inherited: its adopter. */
      readonly partner?: LockId
      /** The newest sequence number of the value block that the holder knows. */
      readonly known: number
      /** The value block as the holder last read or wrote it. */
      readonly value?: ValueBlock
      /** Absent for an orphan, and for a session that cannot fail over. */
      readonly route?: Route
      /** The number of the last granted conversion. */
      readonly call?: number
    }
  /**
   * A holder to the node that may be the new master: what the unlock of a lock in PW or EX writes. The
   * holder does not know whether the old master received that unlock. The value counts only if the
   * old master reports that this lock could still write. An unanswered request is reported as writing nothing.
   */
  | {
      readonly kind: 'final-write'
      readonly key: ResourceKey
      readonly takenOver: Epoch
      readonly lock: number
      readonly unlock: UnlockInFlight
      /** The former lock that this lock had adopted. Both end together. */
      readonly adopted?: LockId
    }
  /** A surviving old master to the new one: the value block. One record per 64 writers. */
  | {
      readonly kind: 'value'
      readonly key: ResourceKey
      readonly takenOver: Epoch
      readonly value: ValueBlock
      /**
       * The locks in PW or EX. There are several when they have parts of the resource, or one owner. If a
       * holder does not report its lock, that lock was lost, and a newer value may be lost with it.
       */
      readonly writers: readonly WriterRecord[]
      /** The locks in PW or EX that have adopters. They write nothing, but may report a conversion in flight. */
      readonly adopted?: readonly WriterRecord[]
    }
  /**
   * To the directory node of a name: who masters the name. The master sends it. Holders send it too after a
   * takeover, because the new master may not know of it yet. A directory node sends it to the master itself
   * when a note moved the name there.
   */
  | {
      readonly kind: 'entry'
      readonly master: NodeId
      readonly key: ResourceKey
      readonly takenOver: Epoch
      /** The view in which the record was sent. */
      readonly toldIn: Epoch
    }

/** A lock that could write the value block at the old master. */
export interface WriterRecord extends LockId {
  /** The newest attempt of its holder that a master has granted. A denied, cancelled or queued one does not count. */
  readonly done: number
  /** True when a still earlier master may have carried out the write of the lock's conversion. */
  readonly inDoubt?: boolean
  /** Lets a reclaim find this writer. */
  readonly name?: WriterName
}

/**
 * Identifies a lock across failovers (session id and lock number), with the call number of its last granted
 * conversion.
 */
export interface WriterName {
  readonly id: string
  readonly lock: number
  readonly call: number
}

export type LockRecord = Extract<TransferRecord, { readonly kind: 'lock' }>

export interface QueuedRecord extends LockParams {
  readonly order: number
  /** How long the holder has known that the call is queued. The call keeps its age. */
  readonly waitedMs: number
}

/**
 * A pending conversion that releases part of what the lock holds, or writes the value block as one of several
 * writers. The old master may have executed it and granted other locks since, while its reply was lost. A
 * surviving old master reports the outcome; otherwise the new master infers it from the other locks.
 */
export interface ConversionInFlight {
  /** The number of its first attempt. */
  readonly ask: number
  /** The least mode that the lock may have been granted. */
  readonly mode: LockMode
  readonly range?: LockRange
  readonly demote: boolean
}

/** An unlock that the old master may have received: what it does to the value block. */
export interface UnlockInFlight {
  readonly value?: Uint8Array
  readonly invalidate: boolean
}

export function changesValue(unlock: {
  value?: Uint8Array | undefined
  invalidate: boolean
}): boolean {
  return unlock.invalidate || unlock.value !== undefined
}

/** A record, and the node that needs it. */
export interface Transfer {
  readonly to: NodeId
  readonly record: TransferRecord
}

/** The entry of a name for its directory node. `toldIn`: default the view of the takeover. */
export function entryFor(
  to: NodeId,
  key: ResourceKey,
  { master, takenOver }: Mastery,
  toldIn: Epoch = takenOver,
): Transfer {
  return { to, record: { kind: 'entry', key, master, takenOver, toldIn } }
}

/** Writers in one `value` record. */
export const valueWritersMax = 64

const number = isUint()
const [params, optionalParams] = paramsShape

const isQueued = hasShape<QueuedRecord>(
  { ...params, order: number, waitedMs: number },
  optionalParams,
)

const isConversion = hasShape<ConversionInFlight>(
  { ask: number, mode: isMode, demote: isFlag },
  { range: isRange },
)

const isValueBlock = hasShape<ValueBlock>({ bytes: isValue, sequence: number, valid: isFlag }, {})

export const isRoute: Check<Route> = hasShape<Route>({ id: isText(64), number }, {})
export const isWriterName: Check<WriterName> = hasShape<WriterName>(
  { id: isText(64), lock: number, call: number },
  {},
)
const isWriter = hasShape<WriterRecord>(
  { holder: number, lock: number, done: number },
  { inDoubt: isFlag, name: isWriterName },
)

const areWriters = isListOf(isWriter, valueWritersMax)

const isUnlock = hasShape<UnlockInFlight>({ invalidate: isFlag }, { value: isValue })

const resource = { key: isKey, takenOver: number }

const isRecord = isOpenUnion<TransferRecord>({
  lock: [
    {
      ...resource,
      lock: number,
      ask: number,
      session: number,
      sessionLock: number,
      flags: isUint(flagsMax),
      known: number,
    },
    {
      priority: isPriority,
      owner: isOwner,
      label: isLabel,
      parent: number,
      granted: isMode,
      heldMs: number,
      range: isRange,
      token: isToken,
      queued: isQueued,
      conversion: isConversion,
      demoted: isFlag,
      unlock: isUnlock,
      orphan: isFlag,
      adopted: isLockId,
      partner: isLockId,
      value: isValueBlock,
      route: isRoute,
      call: number,
    },
  ],
  'final-write': [{ ...resource, lock: number, unlock: isUnlock }, { adopted: isLockId }],
  value: [{ ...resource, value: isValueBlock, writers: areWriters }, { adopted: areWriters }],
  entry: [{ ...resource, master: number, toldIn: number }, {}],
})

/** True when a value from another node has the exact form of a transfer record. */
export function isTransferRecord(value: unknown): value is TransferRecord {
  return isRecord(value) && isWholeLock(value as TransferRecord)
}

/** A reclaim has the form of a lock's record. It may also stand for a request that no master has confirmed. */
export function isClaimedLock(value: unknown): value is LockRecord {
  if (!isRecord(value)) return false
  const record = value as TransferRecord
  if (record.kind !== 'lock') return false
  return record.granted !== undefined || (record.unlock ?? record.conversion) === undefined
}

/** A lock is granted or queued. Only a granted lock has a conversion or an unlock in flight. */
function isWholeLock(record: TransferRecord): boolean {
  if (record.kind !== 'lock' || record.granted !== undefined) return true
  return (
    record.queued !== undefined && record.unlock === undefined && record.conversion === undefined
  )
}
