/** What a session needs to go on at another node. `../reclaim/README.md` has the whole picture. */
import type { Millis } from '@holdfast/primitives'
import type { LockCall } from './calls.ts'
import type { Noted, ValueBlock } from './events.ts'

/** One stay of a session at a node. The name of a lock is the `id` and the session's number of that lock. */
export interface Route {
  /** The session keeps it for life. */
  readonly id: string
  /** Rises with each move of the session. */
  readonly number: number
}

type Request = Extract<LockCall, { readonly kind: 'request' }>
type Place = 'lock' | 'resource' | 'parent' | 'mode' | 'range' | 'owner' | 'label' | 'priority'
type Traits = 'notify' | 'noDeadlockBlock' | 'persistent' | 'alone' | 'keep'

/** A granted lock, as its client last heard of it. */
export interface LedgerEntry extends Pick<Request, Place | Traits> {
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

/** An unanswered call that a master has queued. */
export interface LedgerPlace {
  readonly call: number
  readonly lock: number
  readonly place: number
  readonly waitedMs: Millis
}

/** Masters count on from the places and sequence numbers that a client names. So these stay far below 2^53. */
export const ledgerNumberMax: number = 2 ** 48
