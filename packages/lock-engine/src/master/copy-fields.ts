/**
 * The fields of a lock at its master. A node may have millions of these locks, so an ordinary one is one flat
 * object. The interfaces say when each field means something. Rare facts are in two parts that are usually absent.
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

/** While the lock is granted or converting. */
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

/** While a request or a conversion is queued. */
interface QueuedCall {
  wanted: Terms | undefined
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

export interface CopyFields extends Identity, Grant, QueuedCall, Place, TakenOver, Survivor {}
