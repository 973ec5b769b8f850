/** The interface of the session state machine. */

import type { Instant, Machine, Millis } from '@holdfast/primitives'
import type { ConnectionInput, ConnectionOutput, FailoverOptions } from '../connection/types.ts'
import type { SessionInput, SessionOutput } from '../contract/inputs-outputs.ts'
import type { LockListener } from '../contract/session-types.ts'
import type { SessionEnd } from '../model/end-reasons.ts'
import type { SessionCall } from '../model/messages.ts'

/** A session as its program sees it. */
export interface SessionMachine extends Machine<SessionInput, SessionOutput> {
  /** A number for the next call or lock. Numbers rise and are never used again. */
  nextNumber(): number
  /**
   * The expiry of the session lease, on the program's clock. The program may rely on its locks until then.
   */
  readonly trustedUntil: Instant
  readonly ended: SessionEnd | undefined
  /** True when the node may grant new locks to this session. The node's last message counts. */
  readonly canGrant: boolean
  /**
   * True during a failover, while the session looks for another node or resumes there. `authority` or `ended`
   * follows.
   */
  readonly isFailingOver?: boolean
  /** True when the session holds no lock, and no call waits. */
  readonly isIdle?: boolean
  /**
   * Backpressure: true while the node has many unread calls. The program should then wait for the output
   * `room` before it requests new locks.
   */
  readonly isCrowded: boolean
  /** Adds a lock that the node granted without a call of the session. */
  hold(lock: number, listener: LockListener): void
  /** Removes a lock that the node freed without a call of the session. */
  letGo(lock: number): void
}

/** The options of a session machine. */
export interface SessionMachineOptions {
  /** Lets several sessions share one counter for call and lock ids. */
  readonly numbers?: { last: number }
}

/** An `event` or `disconnected` without a connection is about the session as a whole. */
export type RoutedInput =
  | SessionInput
  | ConnectionInput
  /** The work under a lost lock has ended. */
  | { readonly kind: 'unused'; readonly lock: number }
/** Here a `send` names its connection. */
export type RoutedOutput = SessionOutput | ConnectionOutput

/** The options of a session that manages its connections. */
export interface RoutedOptions extends SessionMachineOptions, FailoverOptions {
  /** The call `introduce`, which each node gets first. */
  readonly introduction?: SessionCall
  /** Called after an input that may have changed whether the session can grant, or has ended it. */
  readonly onChange?: (now: Instant) => void
  /** The wall clock minus the session's clock. Without it, pings are not aligned: see `nextPingAt`. */
  readonly wallOffsetMs?: Millis
}
