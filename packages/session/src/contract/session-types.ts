/** The types of calls, events and lease updates of the session state machine. */

import type { Instant, Millis } from '@holdfast/primitives'
import type { LockEnd, SessionEnd } from '../model/end-reasons.ts'
import type { LockCall, LockMode, LockRange, PlainCall, SessionEvent } from '../model/messages.ts'

export type Event<Kind extends SessionEvent['kind']> = Extract<
  SessionEvent,
  { readonly kind: Kind }
>
/** The event that ends a call on a lock. */
export type CompletionEvent = Event<'completion'>
/** The first event of a session. */
export type Opened = Event<'opened'>
/** The event that reports a membership change. */
export type RecoveryEvent = Event<'recovery'>
/** The events that can answer a call that names no lock. */
export type Answer = Event<
  'report' | 'purged' | 'space' | 'ordered' | 'revoked' | 'saved' | 'reserved' | 'refused'
>

/** Receives a lock's unsolicited events, from its grant on. */
export interface LockListener {
  /** If set, the listener is notified of the loss as soon as the program discards the lockspace. */
  readonly resource?: { readonly space: string; readonly name: string }
  /** The id of the parent lock. Used for a lock that is added by `hold`. */
  readonly parentNumber?: number | undefined
  /** True while work may run under the lock. After a revocation it is then freed only at the input `unused`. */
  readonly isInUse?: boolean
  /** The lock blocks a request in this mode, for that range or else the whole resource. */
  heardBlocking(wanted: LockMode, range?: LockRange): void
  /** The program has unlocked the lock, or a lock above it. */
  heardUnlocked(): void
  /** The lock is lost, and must no longer be relied on. */
  heardLost(end: LockEnd): void
}

/** A call that names a lock, and its listeners. */
export interface AskedOfLock {
  readonly kind: 'call'
  readonly call: LockCall
  readonly listener?: LockListener
  /** True for a down-conversion. The lock's next conversion then waits for its answer, instead of being refused. */
  readonly isDown?: boolean
  /** Called once, with the completion of the call. */
  readonly onEnd?: (completion: CompletionEvent) => void
}

/** A call that names no lock. */
export interface AskedOfNode {
  readonly kind: 'call'
  readonly call: PlainCall
  /** Called once, with the answer. `undefined` when the session ended before the answer. */
  readonly onEnd?: (answer: Answer | undefined) => void
}

export type Asked = AskedOfLock | AskedOfNode

/**
 * A lease update: what the keepalive thread has sent or received on its program's behalf. Times are on the
 * program's clock.
 */
export type LeaseNews =
  | { readonly kind: 'asked'; readonly at: Instant }
  /** `at`: when the ping was sent. `isNewRoute`: the session has failed over. */
  | {
      readonly kind: 'answered'
      readonly at: Instant
      readonly authorityMs: Millis
      readonly isNewRoute?: true
    }
  /** The session timeout has extended the lease of the ping at `at` to `forMs`. */
  | { readonly kind: 'extended'; readonly at: Instant; readonly forMs: Millis }
  /**
   * The connection has closed. This becomes the reason for the loss, unless the session fails over in time.
   */
  | { readonly kind: 'ended'; readonly end: SessionEnd & { readonly keptMs?: Millis } }

export const answerKinds = {
  query: 'report',
  purge: 'purged',
  'open-space': 'space',
  'leave-space': 'space',
  order: 'ordered',
  revoke: 'revoked',
  save: 'saved',
  reserve: 'reserved',
  unreserve: 'reserved',
} as const

/** The kind of event that answers each call, unless the node refuses the call. */
export type AnswerKinds = typeof answerKinds

/** The events that can answer a call of this kind. */
export type AnswerTo<Call extends { readonly kind: PlainCall['kind'] }> = Event<
  AnswerKinds[Call['kind']]
>
