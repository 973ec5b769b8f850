/** The inputs and outputs of the session state machine. */
import type { Millis } from '@holdfast/primitives'
import type { LockEnd, SessionEnd } from '../model/end-reasons.ts'
import type { SessionCall, SessionEvent } from '../model/messages.ts'
import type {
  Answer,
  AskedOfLock,
  AskedOfNode,
  CompletionEvent,
  Event,
  LeaseNews,
  LockListener,
  Opened,
  RecoveryEvent,
} from './session-types.ts'

/** An input to the session state machine. */
export type SessionInput =
  | { readonly kind: 'tick' }
  | AskedOfLock
  | AskedOfNode
  | { readonly kind: 'event'; readonly event: SessionEvent }
  | { readonly kind: 'disconnected'; readonly reason: string }
  /** After a suspend or a forward step of the wall clock, leases end `lostMs` earlier. Default: at once. */
  | { readonly kind: 'clock-jumped'; readonly lostMs?: Millis }
  | { readonly kind: 'close' }
  /** A lease update from the port. Must precede all other inputs, because the program may have stalled. */
  | { readonly kind: 'heard'; readonly news: LeaseNews }

/** An action for the caller to perform, or an event for the program. */
export type SessionOutput =
  | { readonly kind: 'send'; readonly call: SessionCall }
  /** The node has answered the first ping, so the program may make calls. */
  | { readonly kind: 'ready'; readonly opened: Opened }
  /**
   * The node holds its lease and is not leaving, so it grants locks from now on. Repeated after each
   * failover.
   */
  | { readonly kind: 'authority' }
  /** The session has resumed on this node, under this name. */
  | { readonly kind: 'rerouted'; readonly opened: Opened }
  /** The node has a newer view than the session knew, so the members may have changed. */
  | { readonly kind: 'view'; readonly epoch: number }
  /** The node leaves the cluster. It grants no new locks, and may end the session after `forMs`. */
  | { readonly kind: 'leaving'; readonly forMs: Millis }
  /** Backpressure has cleared: the node has read enough calls, so the program may request new locks. */
  | { readonly kind: 'room' }
  | {
      readonly kind: 'completed'
      readonly asked: AskedOfLock
      readonly completion: CompletionEvent
    }
  /** The answer to a call that names no lock. `undefined` when the session ended before the answer. */
  | {
      readonly kind: 'answered'
      readonly asked: AskedOfNode
      readonly answer: Answer | undefined
    }
  | (Event<'blocking'> & LockWithListener)
  /** The program has unlocked the lock, or a lock above it. */
  | ({ readonly kind: 'unlocked' } & LockWithListener)
  | ({ readonly kind: 'lost'; readonly end: LockEnd } & LockWithListener)
  | { readonly kind: 'recovery'; readonly recovery: RecoveryEvent }
  /** The session has ended. No output follows. */
  | { readonly kind: 'ended'; readonly end: SessionEnd }

interface LockWithListener {
  readonly lock: number
  readonly listener: LockListener | undefined
}
