/**
 * The messages of cluster-wide queries and purges. The field `ask` is the request id, echoed in the reply.
 *
 *     requester to master    query-ask        master to requester    query-told
 *     requester to holder    purge-ask        holder to requester    purge-told
 *
 * One `query-told` carries as many locks as fit in a frame between nodes (64 KiB).
 */
import type { Millis, NodeId } from '@holdfast/primitives'
import {
  type Check,
  hasShape,
  isFlag,
  isListOf,
  isOpenUnion,
  isText,
  isToken,
  isUint,
  isWord,
} from '@holdfast/primitives/internal'
import { nameBytesMax } from '../model/limits.ts'
import type { LockMode } from '../model/lock-mode.ts'
import type { HypotheticalRequest, LockCounts, LockRange, ValueBlock } from '../model/messages.ts'
import { isRange } from '../model/range.ts'
import { isKey, type ResourceKey } from '../model/resource-key.ts'
import { isLabel, isMode, isOwner, isPriority, isValue } from './lock-messages.ts'

/** Locks of one page, and of one answer. */
export const pageLocksMax = 1_000
/** An upper bound for the bytes of one answer's locks. A single lock may exceed it. */
export const replyBytesMax = 40_000
/** The length of each of the two lists of blockers in a lock's details. */
export const namesMax = 64

/** Chooses locks. All given fields must match. */
export interface QueryFilter {
  readonly key?: ResourceKey
  /** Also the resources below that key. */
  readonly below?: boolean
  readonly holder?: NodeId
  readonly session?: number
  readonly lock?: number
  readonly contended?: boolean
  readonly search?: string
  readonly details: boolean
  readonly inTheWayOf?: HypotheticalRequest
  readonly first?: number
}

export type Queue = 'granted' | 'converting' | 'waiting'

/** The facts about a lock that its master knows without other tables. */
export interface LockFacts {
  readonly queue: Queue
  readonly granted?: LockMode
  readonly wanted?: LockMode
  readonly token?: bigint
  readonly range?: LockRange
  readonly wantedRange?: LockRange
  readonly owner?: string
  readonly label?: string
  readonly priority: number
  readonly persistent?: boolean
  readonly kept?: boolean
  readonly orphan?: boolean
  readonly parent?: number
}

export interface LockInfo extends LockFacts {
  readonly key: ResourceKey
  readonly holder: NodeId
  readonly session: number
  readonly lock: number
  readonly forMs: Millis
  readonly position?: number
  readonly alike?: number
  readonly details?: LockInfoDetails
  readonly ofSession?: boolean
}

export interface LockInfoDetails extends LockCounts {
  readonly value: ValueBlock
  readonly blockedBy: readonly LockInfoRef[]
  readonly moreBlockedBy: boolean
  readonly blocks: readonly LockInfoRef[]
  readonly moreBlocks: boolean
}

export interface LockInfoRef {
  readonly holder: NodeId
  readonly session: number
  readonly lock: number
  readonly queue: Queue
  readonly mode: LockMode
  readonly forMs: Millis
}

export type QueryMessage =
  | {
      readonly kind: 'query-ask'
      readonly ask: number
      readonly filter: QueryFilter
      /** The scan to continue. Absent: start at the first lock. */
      readonly scan?: number
      readonly limit: number
    }
  | {
      readonly kind: 'query-told'
      readonly ask: number
      readonly locks: readonly LockInfo[]
      /**
       * The id with which to continue the scan, if there may be more locks. Each reply has a new id, valid
       * once.
       */
      readonly scan?: number
      /** True when that scan does not exist any more. */
      readonly gone?: boolean
      /** True when the sender has taken resources over, and waits for transfers. */
      readonly partial?: boolean
    }
  | {
      readonly kind: 'purge-ask'
      readonly ask: number
      readonly space?: string
      /** All members get this request. */
      readonly everywhere?: boolean
    }
  | { readonly kind: 'purge-told'; readonly ask: number; readonly count: number }

const number = isUint()
const queue = isWord<Queue>({ granted: true, converting: true, waiting: true })

export const isHypotheticalRequest: Check<HypotheticalRequest> = hasShape<HypotheticalRequest>(
  { mode: isMode },
  { range: isRange, owner: isOwner, anyOrder: isFlag },
)

const isFilter = hasShape<QueryFilter>(
  { details: isFlag },
  {
    key: isKey,
    below: isFlag,
    holder: number,
    session: number,
    lock: number,
    contended: isFlag,
    search: isText(nameBytesMax),
    inTheWayOf: isHypotheticalRequest,
    first: number,
  },
)

const isName = hasShape<LockInfoRef>(
  { holder: number, session: number, lock: number, queue, mode: isMode, forMs: number },
  {},
)

const isDetails = hasShape<LockInfoDetails>(
  {
    value: hasShape<ValueBlock>({ bytes: isValue, sequence: number, valid: isFlag }, {}),
    granted: number,
    converting: number,
    waiting: number,
    resourcesBelow: number,
    locksBelow: number,
    blockedBy: isListOf(isName, namesMax),
    moreBlockedBy: isFlag,
    blocks: isListOf(isName, namesMax),
    moreBlocks: isFlag,
  },
  {},
)

const isLockInfo = hasShape<LockInfo>(
  {
    key: isKey,
    holder: number,
    session: number,
    lock: number,
    queue,
    priority: isPriority,
    forMs: number,
  },
  {
    granted: isMode,
    wanted: isMode,
    token: isToken,
    range: isRange,
    wantedRange: isRange,
    owner: isOwner,
    label: isLabel,
    persistent: isFlag,
    kept: isFlag,
    orphan: isFlag,
    parent: number,
    position: number,
    alike: number,
    details: isDetails,
    ofSession: isFlag,
  },
)

const isLimit: Check<number> = (value) => value !== 0 && isUint(pageLocksMax)(value)

const isMessage = isOpenUnion<QueryMessage>({
  'query-ask': [{ ask: number, filter: isFilter, limit: isLimit }, { scan: number }],
  'query-told': [
    { ask: number, locks: isListOf(isLockInfo, pageLocksMax) },
    { scan: number, gone: isFlag, partial: isFlag },
  ],
  'purge-ask': [{ ask: number }, { space: isText(nameBytesMax), everywhere: isFlag }],
  'purge-told': [{ ask: number, count: number }, {}],
})

export function isQueryMessage(value: unknown): value is QueryMessage {
  return isMessage(value)
}
