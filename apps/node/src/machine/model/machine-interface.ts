import type { LockEngine } from '@holdfast/lock-engine'
import type { Membership, View } from '@holdfast/membership'
import type { Instant, Machine } from '@holdfast/primitives'
import type { Recovery } from '@holdfast/recovery'
import type { SessionCall, SessionEvent } from '@holdfast/session'
import type { NodeStatus } from '@holdfast/session/internal'
import type { NodeInput } from './inputs.ts'
import type { NodeOutput } from './outputs.ts'

/** A complete node as a state machine, without clock, sockets or disk. */
export interface NodeMachine extends Machine<NodeInput, NodeOutput> {
  /**
   * True when the caller may use the lock engine directly, between two inputs: see `Shortcut` of the client.
   */
  allowsDirectCalls(now: Instant): boolean
  /**
   * Handles an uncontended lock call or a ping as `handle` does, but returns the response and needs no `drain`. On
   * `undefined`, give the call to `handle`. No input or output may be waiting.
   */
  answerNow(session: number, call: SessionCall, now: Instant): SessionEvent | undefined
  /** The state of this node and of its cluster, as this node sees it. */
  status(now: Instant): NodeStatus
  /** After the last input: a record to write, if one can speed up the next start. */
  lastRecord?(now: Instant): unknown
  /** The installed view. */
  readonly view: View | undefined
  /** The node's components, for reports, checkers and tests. Read-only. */
  readonly membership: Membership
  readonly engine: LockEngine
  readonly recovery: Recovery
  readonly sessionCount: number
  /** False until the node has the cluster's reservations. If it must read them, recovery begins only then. */
  readonly isSynced: boolean
  /** How many tickets, markers and persistent locks the cluster has. */
  readonly reservationCount: number
  /** The longest time since any session's last call, in ms. */
  longestSilenceMs(now: Instant): number
  /** How many link messages wait to be sent or acknowledged. */
  readonly linkPending: number
  /** How many turns took the fast path, because they had only uncontended calls. */
  readonly shortTurns: number
  readonly stopped: boolean
}
