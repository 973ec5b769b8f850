/** Messages between the program's thread and the connection thread. */

import type { MessagePort } from 'node:worker_threads'
import type { Instant } from '@holdfast/primitives'
import type { SessionCall, SessionEvent } from '@holdfast/session'
import type { ClientLimits, SideTarget, StandInLimits } from '@holdfast/session/internal'
import type { ConnectAttempt } from '../../base/errors.ts'
import type { Dialing, DialReport } from '../dial.ts'

/**
 * How long the thread sends keepalives for its program, and whether it performs session failover (`lasts`).
 */
export type ThreadLimits = ClientLimits & StandInLimits & { readonly lasts: boolean }

/** Asks for a session. The thread opens its first connection, and all later ones. */
export interface DialRequest {
  readonly addresses: readonly string[]
  readonly dialing: Dialing
  readonly limits: ThreadLimits
  /** True when the program has a function for its token. */
  readonly asksForToken: boolean
  /** Takes `ToThread`, and gives a `DialResult` and then `FromThread`. */
  readonly port: MessagePort
  /** Carries lease updates, which the program reads on each tick and after a possible stall. */
  readonly leaseUpdates: MessagePort
  /** One number: 1 when the last calls are on their way to the node. */
  readonly done: Int32Array<SharedArrayBuffer>
}

/** Asks for a side connection, which lasts until `port` closes. */
export interface SideRequest {
  readonly address: string
  readonly dialing: Dialing
  readonly target: SideTarget
  /** Takes the program's time for each ping, and gives a `Renewal` for each pong. */
  readonly port: MessagePort
}

/** The result of a dial request: the thread's first message. */
export type DialResult =
  /** `at`: the index of the address that answered. */
  | { readonly kind: 'dialed'; readonly at: number; readonly report: DialReport }
  | { readonly kind: 'not-dialed'; readonly attempts: readonly ConnectAttempt[] }
  | { readonly kind: 'failed'; readonly error: unknown }

export type ToThread =
  /** The calls of one turn. */
  | SessionCall[]
  /** The program's `sharedNow` before a ping. */
  | Instant
  /** Further addresses, with their tokens. */
  | Map<string, string>
  /** Answers `wants-token`. */
  | { readonly token: string }
  /** The last message. */
  | 'close'

export type FromThread =
  | { readonly kind: 'events'; readonly events: readonly SessionEvent[] }
  /** The thread is about to dial, and the program's token may have changed. */
  | { readonly kind: 'wants-token' }
  /** The thread has dialed again. */
  | { readonly kind: 'redialed'; readonly report: DialReport }
  /** No node can resume the session. */
  | { readonly kind: 'closed'; readonly reason: string }
