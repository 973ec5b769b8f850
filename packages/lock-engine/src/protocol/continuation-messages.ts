/**
 * The messages between two nodes when a session continues another one and inherits its locks.
 *
 *   new node to former node    session-ask      the ticket of the former session
 *   former node to new node    session-lock     one lock that the former session holds
 *                              session-wait     one request that waits in a queue
 *                              session-told     there are no more locks
 *   new node to former node    session-taken    the heir has each lock, and each request has its place
 *
 * When the heir only wants backups of some locks, `session-ask` names them, and there is no `session-taken`.
 */
import { isFlag, isListOf, isOpenUnion, isText, isUint } from '@holdfast/primitives'
import { flagsMax } from '../model/flags.ts'
import type { LockId } from '../model/lock-id.ts'
import type { LockMode } from '../model/lock-mode.ts'
import { isKey, type ResourceKey } from '../model/resource-key.ts'
import { isLockId, isMode, isOwner } from './lock-messages.ts'

/** The most characters of a ticket. */
const ticketLengthMax = 64

/** The most locks of which one call can get backups. */
const backupsMax = 256

/** A session of the receiver and a session of the sender. The session `heir` continues the session `former`. */
interface Sessions {
  readonly former: number
  readonly heir: number
  /** The number of the call with which that session asked. */
  readonly call: number
}

/** A lock as its former holder knows it. The master knows its other fields. */
export interface OfferedLock extends Sessions {
  readonly kind: 'session-lock'
  /** The number that names the lock between nodes. */
  readonly lock: number
  /** The number that the session uses for the lock. The heir uses the same number. */
  readonly sessionLock: number
  readonly key: ResourceKey
  readonly mode: LockMode
  /** Bits of `flag`. */
  readonly flags: number
  readonly owner?: string
  /** The session's number of the parent lock. */
  readonly parent?: number
  /** As in `FormerLock`. */
  readonly ask?: number
  /** For an unused backup: its partner. The heir adopts that lock, too. */
  readonly partner?: LockId
}

/** A request that keeps its place for the heir. A node that drops this message loses only the place. */
export interface OfferedPlace extends Sessions, Pick<OfferedLock, 'lock' | 'sessionLock'> {
  readonly kind: 'session-wait'
}

export type ContinuationMessage =
  | ({
      readonly kind: 'session-ask'
      readonly ticket: string
      /** The locks of which the heir wants a backup. Absent: it inherits all locks. */
      readonly locks?: readonly number[]
    } & Sessions)
  | OfferedLock
  | OfferedPlace
  | ({
      readonly kind: 'session-told'
      /** The ticket was right, the sender still had the session, and it keeps no orphan that it has not offered. */
      readonly isKnown: boolean
      /** The session has gone, and its placeholders with it. Such a message may follow an earlier one. */
      readonly isOver?: boolean
    } & Sessions)
  | ({ readonly kind: 'session-taken' } & Sessions)

const number = isUint()
const sessions = { former: number, heir: number, call: number }

const isMessage = isOpenUnion<ContinuationMessage>({
  'session-ask': [
    { ...sessions, ticket: isText(ticketLengthMax) },
    { locks: isListOf(number, backupsMax) },
  ],
  'session-lock': [
    {
      ...sessions,
      lock: number,
      sessionLock: number,
      key: isKey,
      mode: isMode,
      flags: isUint(flagsMax),
    },
    { owner: isOwner, parent: number, ask: number, partner: isLockId },
  ],
  'session-wait': [{ ...sessions, lock: number, sessionLock: number }, {}],
  'session-told': [{ ...sessions, isKnown: isFlag }, { isOver: isFlag }],
  'session-taken': [sessions, {}],
})

export function isContinuationMessage(value: unknown): value is ContinuationMessage {
  return isMessage(value)
}
