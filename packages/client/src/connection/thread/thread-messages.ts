/** What the program's thread and the thread of its connections say to each other. */
import type { MessagePort } from 'node:worker_threads'
import type { Instant, Millis } from '@holdfast/primitives'
import type { SessionCall, SessionEvent, StandInLimits } from '@holdfast/session'
import type { ConnectAttempt } from '../../base/errors.ts'
import type { Dialing } from '../dial.ts'

/** Asks for a connection. */
export interface DialOrder {
  readonly addresses: readonly string[]
  readonly dialing: Dialing
  readonly limits: StandInLimits
  /** Takes `ToThread`, and gives a `DialResult` and then `FromThread`. */
  readonly port: MessagePort
  /** Gives `StandInNews`, which the program reads with each tick, and when it may have stood still. */
  readonly news: MessagePort
  /** One number: 1 when the last calls are on their way to the node. */
  readonly done: Int32Array<SharedArrayBuffer>
}

/** What became of the order: the first message of the thread. */
export type DialResult =
  /** `at`: the index of the address that answered. */
  | { readonly kind: 'dialed'; readonly at: number; readonly outliveMs: Millis }
  | { readonly kind: 'not-dialed'; readonly attempts: readonly ConnectAttempt[] }
  | { readonly kind: 'failed'; readonly error: unknown }

/** The calls of one turn, or the program's `sharedNow` before a ping; `close` is the last message. */
export type ToThread = readonly SessionCall[] | Instant | 'close'

export type FromThread =
  | { readonly kind: 'events'; readonly events: readonly SessionEvent[] }
  /** The connection has ended. */
  | { readonly kind: 'closed'; readonly reason: string }
