/**
 * The types for session failover, including the client's list of its locks and queued calls (ledger). See
 * `../reclaim/README.md` for an overview.
 */
import type { Millis } from '@holdfast/primitives'
import type { LockCall } from './calls.ts'
import type { Noted, ValueBlock } from './events.ts'

/**
 * A session's attachment to one node. Across routes, a lock is identified by `id` and the session's lock
 * number.
 */
export interface Route {
  /** The session id, which never changes. */
  readonly id: string
  /** Increases with each failover of the session. */
  readonly number: number
}

type Request = Extract<LockCall, { readonly kind: 'request' }>
type LockFields = 'lock' | 'resource' | 'parent' | 'mode' | 'range' | 'owner' | 'label' | 'priority'
type Traits = 'notify' | 'noDeadlockBlock' | 'persistent' | 'alone' | 'keep'

/** A granted lock, as last reported to its client. */
export interface LedgerEntry extends Pick<Request, LockFields | Traits> {
  readonly token?: bigint
  /** How long the lock has had its mode. */
  readonly heldMs?: Millis
  /** The number of its last granted conversion. */
  readonly call?: number
  /** The lock was an orphan, whose former holder may still report it. */
  readonly adopted?: boolean
  /** The value block as the lock last read or wrote it. */
  readonly value?: ValueBlock
  readonly noted?: Pick<Noted, 'sequence' | 'valid'>
}

/** The queue position (`place`) of an unanswered call. */
export interface LedgerPlace {
  readonly call: number
  readonly lock: number
  readonly place: number
  readonly waitedMs: Millis
}

/**
 * Masters continue counting from the queue positions and sequence numbers that a client reports, so these
 * must stay far below 2^53.
 */
export const ledgerNumberMax: number = 2 ** 48
