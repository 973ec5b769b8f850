/** The on-disk form of the locks that a node saves for its next start. */

import {
  type Check,
  defined,
  hasShape,
  isFlag,
  isListOf,
  isOneOf,
  isText,
  isToken,
  isUint,
} from '@holdfast/primitives/internal'
import { levelsMax, nameBytesMax } from '../../model/limits.ts'
import { rankOf } from '../../model/lock-mode.ts'
import type { LockCall, ResourceName, SpaceAttributes, ValueBlock } from '../../model/messages.ts'
import { isRange } from '../../model/range.ts'
import { type HandOverParams, isHandOverParams } from '../../model/reservation.ts'
import { emptyValue, invalidated } from '../../model/value-block.ts'
import { isMode, isOwner, isPriority, isValue } from '../../protocol/lock-messages.ts'
import { type ReservedClaim, textOfRange } from '../../protocol/reserved-claim.ts'
import type { WriterName } from '../../protocol/transfer.ts'
import type { SavedSpace } from '../../spaces/spaces.ts'

/** The maximum size of the saved locks in a node's record, in bytes. */
export const savedBytesMax: number = 15 * 1_024 * 1_024
/** The most bytes of a saved lock, apart from its names, its owner and its value. */
export const savedFieldBytes = 280
/** No more locks fit into `savedBytesMax`. */
export const savedLocksMax: number = Math.floor(savedBytesMax / savedFieldBytes)

type Request = Extract<LockCall, { readonly kind: 'request' }>
type LockFields = 'lock' | 'resource' | 'parent' | 'mode' | 'range' | 'owner' | 'priority'
type Traits = 'useValue' | 'notify' | 'noDeadlockBlock' | 'persistent' | 'alone' | 'keep'
type WaitOptions = 'anyOrder' | 'alternatePR' | 'alternateCW'

/** The request that restores a lock, with the state of its grant. */
export interface SavedLock extends Pick<Request, LockFields | Traits> {
  readonly token?: bigint
  /** The age of the lock at the save. */
  readonly heldMs?: number
  /** The value block of the resource. Absent before its first write. */
  readonly value?: ValueBlock
  /** The session orphaned this lock, and is still open. */
  readonly orphan?: boolean
  /** Releases before 0.4.0 saved a ticket as such a lock. It is restored as a reservation: see `claimOfSaved`. */
  readonly handOver?: HandOverParams
}

/** A request that waited, in format 1. */
export interface SavedRequest extends Pick<Request, LockFields | Traits | WaitOptions> {
  /** The queue position on its resource. */
  readonly order: number
}

/** The locks of one session. */
export interface SavedSession {
  /** In format 1: the session was open. Absent: the session has ended, and its locks are orphans. */
  readonly ticket?: string
  /** Parents come before their children. */
  readonly locks: readonly SavedLock[]
  /**
   * The saved persistent locks of a live session, which become orphans if it does not reconnect. Parents come
   * first.
   */
  readonly bequests?: readonly SavedLock[]
  readonly waiting?: readonly SavedRequest[]
  readonly spaces?: readonly SavedSpace[]
}

/** The value block of a resource. It stays valid when the clients reclaim all these writers. */
export interface SavedValue {
  readonly resource: ResourceName
  readonly value: ValueBlock
  readonly writers: readonly WriterName[]
}

/** The same lock, after its resource may have had other holders. It gets a new token, and its value is not valid. */
export function asStale({ token: _, ...lock }: SavedLock): SavedLock {
  return { ...lock, value: invalidated(lock.value ?? emptyValue) }
}

/** The text of a reservation that takes the place of this lock. */
export function claimOfSaved({ resource, mode, range, owner, priority, value }: SavedLock): string {
  const excludesWriters = rankOf(mode) > rankOf('CR') && (range ?? owner) === undefined
  const claim = defined<ReservedClaim>({
    ...resource,
    mode,
    range: textOfRange(range),
    owner,
    priority,
    value: excludesWriters && value?.valid ? String.fromCharCode(...value.bytes) : undefined,
  })
  return JSON.stringify(claim)
}

const isName = isText(nameBytesMax)

export const isSavedName: Check<ResourceName> = hasShape<ResourceName>(
  { space: isName, name: isName },
  { path: isListOf(isName, levelsMax) },
)
export const isSavedValueBlock: Check<ValueBlock> = hasShape<ValueBlock>(
  { bytes: isValue, sequence: isUint(), valid: isFlag },
  {},
)

const needed = {
  lock: isUint(),
  resource: isSavedName,
  mode: isMode,
  useValue: isFlag,
  notify: isFlag,
}

const optional = {
  parent: isUint(),
  range: isRange,
  owner: isOwner,
  priority: isPriority,
  noDeadlockBlock: isFlag,
  persistent: isFlag,
  alone: isFlag,
  keep: isFlag,
}

const isSavedLock = hasShape<SavedLock>(needed, {
  ...optional,
  token: isToken,
  heldMs: isUint(),
  orphan: isFlag,
  handOver: isHandOverParams,
  value: isSavedValueBlock,
})

const isSavedRequest = hasShape<SavedRequest>(
  { ...needed, order: isUint() },
  {
    ...optional,
    anyOrder: isFlag,
    alternatePR: isFlag,
    alternateCW: isFlag,
  },
)

const isAttributes = hasShape<SpaceAttributes>(
  { valueBytes: isUint(), deadlockMs: isUint(), mastering: isOneOf(['directory', 'hash']) },
  {},
)

const isSavedSpace = hasShape<SavedSpace>({ space: isName, attributes: isAttributes }, {})

/** Checks a saved session that comes from a disk. */
export const isSavedSession: Check<SavedSession> = hasShape<SavedSession>(
  { locks: isListOf(isSavedLock, savedLocksMax) },
  {
    ticket: isText(64),
    bequests: isListOf(isSavedLock, savedLocksMax),
    waiting: isListOf(isSavedRequest, savedLocksMax),
    spaces: isListOf(isSavedSpace, savedLocksMax),
  },
)
