/** A lock as a plain value, which a node writes to its disk for its next start. */
import {
  type Check,
  hasShape,
  isFlag,
  isListOf,
  isText,
  isToken,
  isUint,
} from '@holdfast/primitives'
import { nameBytesMax } from '../limits.ts'
import { isMode, isOwner, isPriority, isValue } from '../lock-messages.ts'
import type { LockCall, ResourceName, ValueBlock } from '../messages.ts'
import { isRange } from '../ranges/range.ts'
import { emptyValue, invalidated } from '../value-block.ts'

/** The most locks that a node saves. With the longest names and values they fill 2.3 MB. */
export const savedLocksMax = 1_000

type Request = Extract<LockCall, { readonly kind: 'request' }>
type Place = 'lock' | 'resource' | 'parent' | 'mode' | 'range'
type Traits = 'owner' | 'priority' | 'useValue' | 'notify' | 'noDeadlockBlock' | 'alone' | 'keep'

/** The request that brings a lock back, and what its grant had. */
export interface SavedLock extends Pick<Request, Place | Traits> {
  readonly token?: bigint
  /** The age of the lock at the save. */
  readonly heldMs?: number
  /** The value block of the resource. Absent before its first write. */
  readonly value?: ValueBlock
}

/** A session that another one may continue after a restart. */
export interface SavedSession {
  readonly ticket: string
  /** Parents come before their children. */
  readonly locks: readonly SavedLock[]
}

/** The same lock, after its resource may have had other holders. It gets a new token, and its value is not valid. */
export function asStale({ token: _, ...lock }: SavedLock): SavedLock {
  return { ...lock, value: invalidated(lock.value ?? emptyValue) }
}

const isName = isText(nameBytesMax)

const isSavedLock = hasShape<SavedLock>(
  {
    lock: isUint(),
    resource: hasShape<Omit<ResourceName, 'path'>>({ space: isName, name: isName }, {}),
    mode: isMode,
    useValue: isFlag,
    notify: isFlag,
  },
  {
    parent: isUint(),
    range: isRange,
    owner: isOwner,
    priority: isPriority,
    noDeadlockBlock: isFlag,
    alone: isFlag,
    keep: isFlag,
    token: isToken,
    heldMs: isUint(),
    value: hasShape<ValueBlock>({ bytes: isValue, sequence: isUint(), valid: isFlag }, {}),
  },
)

/** Checks a saved session that comes from a disk. */
export const isSavedSession: Check<SavedSession> = hasShape<SavedSession>(
  { ticket: isText(64), locks: isListOf(isSavedLock, savedLocksMax) },
  {},
)
