/** Why a session ended, and why a lock was lost. */
import type { LossReason } from './messages.ts'

/** Why a session ended. The node gives the reason, or the client finds it out by itself. */
export type EndReason =
  | LossReason
  | 'asked'
  | 'refused'
  /** The session has failed over to another connection. No program sees this reason. */
  | 'continued'
  /** The connection to the node broke, or the node did not answer in time. */
  | 'connection-lost'
  /** This program stalled, and sent no ping in time. */
  | 'stalled'

/** Why a session has ended. `detail` is human-readable. */
export interface SessionEnd {
  readonly reason: EndReason
  readonly detail?: string
}

/** Why a lock was lost. Either its session ended, or the program left its lockspace with `discard`. */
export interface LockEnd {
  readonly reason: EndReason | 'lockspace-left'
  readonly detail?: string
}
