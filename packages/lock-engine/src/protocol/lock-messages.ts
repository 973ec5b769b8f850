/**
 * The messages between holders, masters and directory nodes. `lock` is always the holder's number of the lock.
 *
 *   holder to directory         lookup
 *   directory to holder         master-is, appointed; a directory node that is the master answers like a master
 *   holder to master            request, convert, unlock, cancel, orphan, took
 *   master to holder            granted, queued, denied, unlocked, cancel-done, not-master, blocking, adopted
 *   master to directory         retire
 *   directory to master         retired
 *   new master to old master    taken
 */
import type { Epoch, NodeId } from '@holdfast/primitives'
import {
  type Check,
  hasShape,
  isBytes,
  isFlag,
  isListOf,
  isOneOf,
  isOpenUnion,
  isText,
  isToken,
  isUint,
  isWord,
  type Shape,
} from '@holdfast/primitives/internal'
import type { CycleStep } from '../model/events.ts'
import { counterMax } from '../model/fencing-tokens.ts'
import { flagsMax } from '../model/flags.ts'
import { labelLengthMax, ownerLengthMax, priorityMax, valueBytesMax } from '../model/limits.ts'
import type { LockId } from '../model/lock-id.ts'
import { type LockMode, lockModes } from '../model/lock-mode.ts'
import type { LockParams } from '../model/lock-params.ts'
import type { LockRange } from '../model/messages.ts'
import { isRange } from '../model/range.ts'
import { isHandOverId } from '../model/reservation.ts'
import { isKey, type ResourceKey } from '../model/resource-key.ts'
import { isCycleSteps } from './deadlock-messages.ts'

export interface RequestFields extends LockParams {
  readonly lock: number
  /** The epoch in which the receiver took over as master: see `HolderMessage`. */
  readonly takenOver: Epoch
  readonly ask: number
  readonly session: number
  readonly sessionLock: number
  readonly key: ResourceKey
  readonly owner?: string
  readonly label?: string
  /**
   * The session's number of the parent lock. An adoption below a parent takes only orphans with the parent's
   * owner.
   */
  readonly parent?: number
  /** The id of the hand-over that an adoption takes. */
  readonly redeem?: string
}

export type DirectoryMessage =
  | ({ readonly kind: 'lookup' } & RequestFields)
  | {
      readonly kind: 'master-is'
      readonly lock: number
      readonly master: NodeId
      readonly takenOver: Epoch
    }
  /** The name has no master, so the asking node becomes its master. Its token counters begin above `counter`. */
  | { readonly kind: 'appointed'; readonly lock: number; readonly counter: number }
  | { readonly kind: 'retire'; readonly key: ResourceKey; readonly counter: number }
  | { readonly kind: 'retired'; readonly key: ResourceKey }
  /** The new master confirms that it has the value blocks of a tree. */
  | { readonly kind: 'taken'; readonly key: ResourceKey; readonly takenOver: Epoch }

/**
 * `takenOver` is the epoch in which the receiver took over as master. A node can master the same resource
 * twice, through two takeovers. Messages for the first are then ignored, because their sender reports
 * everything again.
 *
 * `ask` is the holder's attempt number (`attempt` in the tables), echoed in every reply. On a view change the
 * holder may abandon an attempt and start another, and must not confuse their replies.
 */
export type HolderMessage =
  | ({ readonly kind: 'request' } & RequestFields)
  | ({ readonly kind: 'convert' } & HolderFields & LockParams)
  | ({
      readonly kind: 'unlock'
      readonly value?: Uint8Array
      readonly invalidate: boolean
      /**
       * The session has ended. With `invalidate`: it ended while the holder had PW or EX, even if the master has
       * granted another mode since.
       */
      readonly ended?: boolean
    } & HolderFields)
  | ({ readonly kind: 'cancel' } & HolderFields)
  /** The session has ended, and the lock stays. */
  | ({ readonly kind: 'orphan' } & HolderFields)
  /** Acknowledges an adoption, so that the former holder can release its lock. */
  | ({ readonly kind: 'took' } & HolderFields)

interface HolderFields {
  readonly lock: number
  readonly takenOver: Epoch
  readonly ask: number
}

export type DenialReason = 'busy' | 'deadlock' | 'tokens-used-up' | 'no-orphan' | 'other-orphan'

export type MasterMessage =
  | {
      readonly kind: 'granted'
      readonly lock: number
      readonly ask: number
      readonly mode: LockMode
      readonly range?: LockRange
      readonly token?: bigint
      /** Present when the caller uses the value block, and `valueMove` says "read". */
      readonly value?: Uint8Array
      readonly valid: boolean
      readonly sequence: number
      /** The conversion has demoted the lock to NL. */
      readonly demoted?: boolean
      /** The granted mode is the alternate. */
      readonly alternate?: boolean
      /** The former lock that this lock has adopted, and what it keeps of it. */
      readonly adopted?: Adopted
      /** The backings of the orphan that this lock has adopted. Its node has to end them. */
      readonly inherits?: readonly string[]
      /** The epoch in which the sender took over as master. */
      readonly takenOver: Epoch
    }
  | {
      readonly kind: 'queued'
      readonly lock: number
      readonly ask: number
      readonly order: number
      /** The conversion has demoted the lock to NL. */
      readonly demoted?: boolean
      readonly held?: Held
      readonly takenOver: Epoch
    }
  | {
      readonly kind: 'denied'
      readonly lock: number
      readonly ask: number
      readonly why: DenialReason
      readonly demoted?: boolean
      readonly held?: Held
      readonly words?: string
      /**
       * With `deadlock`: empty if the description (`words`) mentions only this resource. Nodes of earlier
       * releases omit it.
       */
      readonly cycle?: readonly CycleStep[]
      /** The request was queued, so the master expects an acknowledgement (`heard`). */
      readonly wasQueued?: boolean
      /** With `busy`: the master is low on memory. */
      readonly isFull?: boolean
      readonly takenOver: Epoch
    }
  | { readonly kind: 'unlocked'; readonly lock: number; readonly ask: number }
  | {
      readonly kind: 'cancel-done'
      readonly lock: number
      readonly ask: number
      readonly cancelled: boolean
      readonly demoted?: boolean
      readonly held?: Held
    }
  | { readonly kind: 'not-master'; readonly lock: number; readonly ask: number }
  | {
      readonly kind: 'blocking'
      readonly lock: number
      readonly mode: LockMode
      readonly range?: LockRange
    }
  /** Another lock has adopted this one, so this node must release it. */
  | { readonly kind: 'adopted'; readonly lock: number }

/**
 * The state of a converting lock that its holder may not know. An old master may have carried the conversion
 * out, and its answer was lost.
 */
export interface Held {
  readonly mode: LockMode
  readonly range?: LockRange
  readonly token?: bigint
  readonly valid: boolean
  readonly sequence: number
}

export interface Adopted {
  /** The id of the former lock. Absent once that id is no longer in use. */
  readonly from?: LockId
  readonly owner?: string
  readonly priority?: number
}

/**
 * Acknowledgements that let the receiver discard state. No call waits for them.
 */
export type Acknowledgement =
  /** The holder has received the denial of its queued request. */
  | { readonly kind: 'heard'; readonly lock: number; readonly ask: number }
  /** Former holder to the adopter's node: the adopted lock has been released. */
  | { readonly kind: 'let-go'; readonly lock: number }

/** A message about one lock between its holder, its master and the directory node. */
export type LockMessage = DirectoryMessage | HolderMessage | MasterMessage | Acknowledgement

export const isMode: Check<LockMode> = isOneOf(lockModes)
export const isValue: Check<Uint8Array> = isBytes(valueBytesMax)
export const isOwner: Check<string> = isText(ownerLengthMax)
export const isLabel: Check<string> = isText(labelLengthMax)
export const isPriority: Check<number> = isUint(priorityMax)
const number = isUint()
const isCounter: Check<number> = isUint(counterMax)
export const reasonLengthMax = 4_096

const [params, optionalParams]: Shape<LockParams> = [
  { mode: isMode, flags: isUint(flagsMax) },
  { range: isRange, priority: isPriority, deadlockMs: number, value: isValue, call: number },
]
export const paramsShape: Shape<LockParams> = [params, optionalParams]

const holder = { lock: number, takenOver: number, ask: number }
export const isLockId: Check<LockId> = hasShape<LockId>({ holder: number, lock: number }, {})

const request: Shape<RequestFields> = [
  { ...holder, ...params, session: number, sessionLock: number, key: isKey },
  { ...optionalParams, owner: isOwner, label: isLabel, parent: number, redeem: isHandOverId },
]
const answer = { lock: number, ask: number }

export const isLockName: Check<string> = isText(128)
/** An orphan has one backing, and one more for each adoption that a failure has interrupted. */
export const inheritsMax = 16

const isAdopted = hasShape<Adopted>({}, { from: isLockId, owner: isOwner, priority: isPriority })

export const isHeld: Check<Held> = hasShape<Held>(
  { mode: isMode, valid: isFlag, sequence: number },
  { range: isRange, token: isToken },
)

const isDenialReason = isWord<DenialReason>({
  busy: true,
  deadlock: true,
  'tokens-used-up': true,
  'no-orphan': true,
  'other-orphan': true,
})

const isMessage = isOpenUnion<LockMessage>({
  lookup: request,
  'master-is': [{ lock: number, master: number, takenOver: number }, {}],
  appointed: [{ lock: number, counter: isCounter }, {}],
  retire: [{ key: isKey, counter: isCounter }, {}],
  retired: [{ key: isKey }, {}],
  request,
  convert: [{ ...holder, ...params }, optionalParams],
  unlock: [
    { ...holder, invalidate: isFlag },
    { value: isValue, ended: isFlag },
  ],
  cancel: [holder, {}],
  orphan: [holder, {}],
  took: [holder, {}],
  granted: [
    { ...answer, mode: isMode, valid: isFlag, sequence: number, takenOver: number },
    {
      range: isRange,
      token: isToken,
      value: isValue,
      demoted: isFlag,
      alternate: isFlag,
      adopted: isAdopted,
      inherits: isListOf(isLockName, inheritsMax),
    },
  ],
  queued: [
    { ...answer, order: number, takenOver: number },
    { demoted: isFlag, held: isHeld },
  ],
  denied: [
    { ...answer, why: isDenialReason, takenOver: number },
    {
      demoted: isFlag,
      held: isHeld,
      words: isText(reasonLengthMax),
      cycle: isCycleSteps,
      wasQueued: isFlag,
      isFull: isFlag,
    },
  ],
  unlocked: [answer, {}],
  'cancel-done': [
    { ...answer, cancelled: isFlag },
    { demoted: isFlag, held: isHeld },
  ],
  'not-master': [answer, {}],
  blocking: [{ lock: number, mode: isMode }, { range: isRange }],
  adopted: [{ lock: number }, {}],
  taken: [{ key: isKey, takenOver: number }, {}],
  heard: [answer, {}],
  'let-go': [{ lock: number }, {}],
})

/** True when a value from another node has the exact form of a lock message. */
export function isLockMessage(value: unknown): value is LockMessage {
  return isMessage(value)
}
