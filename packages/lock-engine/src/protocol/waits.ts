/** The parts of the wait-for graph that the messages of the deadlock search carry. */
import type { Millis, NodeId } from '@holdfast/primitives'
import type { LockId } from '../model/lock-id.ts'

/**
 * A vertex of the wait-for graph: whoever a lock belongs to. `=<owner>` is an owner, `<node>/<session>` a
 * session, and `<node>/<session>/<lock>` a lock with the flag `alone`. `&<program>` is a joint party: several
 * sessions of one program. `@<node>/<session>/<lock>` is the task that holds that lock.
 */
export type Party = string

/** A session that is in a joint party. */
export interface Member {
  readonly party: Party
  readonly joint: Party
}

/**
 * A lock's state at its master at one moment. The version changes with anything that affects blocking (queue,
 * modes, ranges, queue position, party, flags), but not when other locks leave. Versions come from a
 * monotonic counter, so none is reused.
 */
export interface LockVersion extends LockId {
  readonly version: number
}

/** A queued call, as its master knows it. */
export interface Wait extends LockVersion {
  readonly party: Party
  /** 0 to 255; the lowest is the victim. */
  readonly priority: number
  /** How long the call has been queued, on the clock of its master. */
  readonly waitedMs: Millis
  /** True when the call has waited for `deadlockMs` of its lockspace. */
  readonly isDue: boolean
  /** The lockspace of the call. */
  readonly space?: string
  /** The description that follows "waits for": `EX on orders/a`. At most 160 characters. */
  readonly words: string
}

/** A lock that must go before some queued call can be granted. */
export interface Blocker extends LockVersion {
  readonly party: Party
  /** True if its granted mode blocks the call, false if only its queue position does. */
  readonly held: boolean
  /**
   * The description that follows "which n2/5": `holds in PR`, `holds in PR and wants in EX`,
   * `wants in EX before it`. At most 60 characters.
   */
  readonly words: string
}

/** A queued call, as its holder knows it. */
export interface QueuedCall {
  readonly lock: number
  readonly master: NodeId
}

/** A session whose locks the tasks of this program may hold. */
export interface TaskSession {
  readonly session: number
  readonly program: string
}

/** A queued call that a task awaits: see `TaskWait`. */
export interface TaskCall extends QueuedCall {
  readonly program: string
  /** The version of the report at the call's holder. */
  readonly version: number
  readonly holds: readonly number[]
  readonly proven?: number
  readonly mayFail: boolean
}
