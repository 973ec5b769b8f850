/**
 * The fields of a lock at its master. A node may have millions of these locks, so an ordinary one is one flat
 * object. Rare facts are in two parts that are usually absent. Code that needs a granted mode or a call asks for
 * a lock that is `Holding` or `Wanting`. Each queue of a resource has locks of such a type.
 */
import type { Instant } from '@holdfast/primitives'
import type { LockId } from '../lock-id.ts'
import type { Terms } from '../lock-messages.ts'
import type { LockMode } from '../lock-mode.ts'
import type { LockRange } from '../messages.ts'
import type { RebuiltLock } from '../takeover/rebuilt.ts'
import type { Survivor } from './survival.ts'

/** From the first message about the lock to its end. */
interface Identity extends LockId {
  readonly session: number
  readonly sessionLock: number
  readonly owner: string | undefined
  /** The session's number of the parent lock. */
  readonly parent: number | undefined
  /** Rises in the order in which the master learned of its locks. */
  readonly serial: number
  traits: number
  priority: number
  /** The number of the holder's last attempt. */
  ask: number
}

/** A lock that is not `Holding` has none of these. */
interface Grant {
  granted: LockMode | undefined
  /** The granted part of the resource; `undefined`: all of it. */
  range: LockRange | undefined
  token: bigint | undefined
  /** The highest blocked mode that the holder was notified of. */
  notified: LockMode | undefined
  /** The same for calls that were denied instead of queued. */
  notifiedOfTry: LockMode | undefined
}

/** From a request or a conversion to its answer. */
interface Call {
  wanted: Terms | undefined
  /** The place of the call in its queue. */
  order: number
  /** The conversion has made the lock go down to NL. */
  demoted: boolean
}

interface Place {
  queue: 'granted' | 'converting' | 'waiting'
  /** True while the lock is in that queue. */
  placed: boolean
  since: Instant
  /** Rises when queue, mode or range change. By it the deadlock search sees that a lock is unchanged. */
  version: number
}

/** After the master has changed. */
interface TakenOver {
  /** Facts that the master needs only because it took the resource over. */
  rebuilt: RebuiltLock | undefined
}

export interface CopyFields extends Identity, Grant, Call, Place, TakenOver, Survivor {}

/** The lock is granted or converting. */
export interface Holding {
  readonly granted: LockMode
}

/** A request or a conversion of the lock is being judged, or is queued. */
export interface Wanting {
  readonly wanted: Terms
}

export function isWanting<Copy extends CopyFields>(copy: Copy): copy is Copy & Wanting {
  return copy.wanted !== undefined
}

/** Begins a request or a conversion of a lock that is in no queue. */
export function beginCall<Copy extends CopyFields>(
  copy: Copy,
  wanted: Terms,
): asserts copy is Copy & Wanting {
  copy.wanted = wanted
}
