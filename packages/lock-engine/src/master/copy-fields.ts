/**
 * The fields of a master copy, which is a lock as its master stores it. A node may have millions, so an
 * ordinary one is a single flat object. Short-lived state is in three objects that are usually absent:
 * `notified`, `pending` and `survival`. The types `Holding` and `Wanting` narrow a copy to one with a granted
 * mode or a pending call; each queue of a resource uses them.
 */
import type { Instant } from '@holdfast/primitives'
import type { Claim } from '../model/conversion.ts'
import type { LockId } from '../model/lock-id.ts'
import type { LockMode } from '../model/lock-mode.ts'
import type { LockParams } from '../model/lock-params.ts'
import type { LockRange } from '../model/messages.ts'
import type { Survivor } from './survival.ts'

/** The fields that a lock has all its life. */
interface Identity extends LockId {
  /** A reclaim gives the lock another holder, number and session. */
  holder: LockId['holder']
  lock: number
  session: number
  readonly sessionLock: number
  readonly owner: string | undefined
  readonly label: string | undefined
  /** The session's number of the parent lock. */
  readonly parent: number | undefined
  /** Sequence number, in the order in which the master learned of its locks. */
  readonly serial: number
  traits: number
  priority: number
  /** The number of the holder's last attempt. */
  attempt: number
  /** The number of the last attempt that was granted. A denied or cancelled one does not count. */
  grantedAttempt: number
  /** The session's number of the last granted conversion. */
  grantedCall: number
}

/** A lock that is not `Holding` has none of these. */
interface Grant {
  granted: LockMode | undefined
  /** The granted part of the resource; `undefined`: all of it. */
  range: LockRange | undefined
  token: bigint | undefined
  notified: Notified | undefined
}

/** The highest modes sent in blocking notifications since the lock last changed its mode or range. */
export interface Notified {
  readonly ofWaiter: LockMode | undefined
  /** The queued call that was named last, and what it wanted then. May be absent if that was everything. */
  readonly named?: { readonly waiter: CopyFields; readonly wanted: Claim } | undefined
  /** Of the last call that was denied instead of queued. */
  readonly ofDenied: Claim | undefined
}

/** From a request or a conversion to its answer. */
interface Call {
  wanted: LockParams | undefined
  pending: PendingCall | undefined
}

/** Only for a call that the master does not answer at once, until its final answer: see `pending-call.ts`. */
export interface PendingCall {
  /** The call's queue position. */
  readonly order: number
  /** The conversion has demoted the lock to NL. */
  readonly demoted: boolean
  /** Present when an old master may have carried the conversion out. */
  readonly inDoubt: DueWrite | undefined
}

/**
 * Whether a conversion in doubt must still write the value block. `maybe`: the old master may have written it,
 * and others may have written since.
 */
export type DueWrite = 'due' | 'maybe' | 'done'

interface QueueState {
  queue: 'granted' | 'converting' | 'waiting'
  /** True while the lock is in that queue. */
  placed: boolean
  since: Instant
  /**
   * Increases when queue, mode or range change. The deadlock search uses it to verify that a lock is
   * unchanged.
   */
  version: number
}

export interface CopyFields extends Identity, Grant, Call, QueueState, Survivor {}

/** The lock is granted or converting. */
export interface Holding {
  readonly granted: LockMode
}

/** A request or conversion of the lock is being evaluated, or is queued. */
export interface Wanting {
  readonly wanted: LockParams
}

export function isWanting<Copy extends CopyFields>(copy: Copy): copy is Copy & Wanting {
  return copy.wanted !== undefined
}

/** Begins a request or a conversion of a lock that is in no queue. */
export function beginCall<Copy extends CopyFields>(
  copy: Copy,
  wanted: LockParams,
): asserts copy is Copy & Wanting {
  copy.wanted = wanted
}
