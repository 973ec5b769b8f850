/** The events that answer the calls of a session, and the reports that come with them. */
import type { Epoch, Millis, NodeName } from '@holdfast/primitives'
import type { EngineCall, LockRange, ResourceName } from './calls.ts'
import type { LockMode } from './lock-mode.ts'
import type { SpaceAttributes } from './space-attributes.ts'

/** The outcome of a call, as data. */
export type Outcome =
  | 'granted'
  /** The call would have had to wait, and has `noQueue`. For `adopt`: there are orphans in other modes only. */
  | 'denied'
  /**
   * The call would wait for ever. `reason` describes the cycle. A conversion keeps its old mode; a request is
   * gone.
   */
  | 'deadlock'
  /** A `cancel` has ended the wait. Both calls have this outcome. */
  | 'cancelled'
  /** The timeout (`timeoutMs`) expired. */
  | 'timed-out'
  /** The lock is gone. An unlock and the pending call that it ends both have this outcome. */
  | 'unlocked'
  /** The session ended, or the node's lease expired, while the call was pending or the lock was held. */
  | 'lost'
  /**
   * The lock may be an orphan now, or free: the session ended before the answer to a persistent request, or failed over
   * before that to an unlock with `orphan`. No node sends this.
   */
  | 'unknown'
  /** The cancel came too late. The other call has its own completion. */
  | 'nothing-to-cancel'
  /** There is no orphan to adopt. */
  | 'not-found'
  /** The call was invalid, and changed nothing. `reason` says why, and what to do. */
  | 'refused'

/** Machine-readable reasons for a refusal. */
export type RefusalCode =
  /** The session, its user or the node has reached its limit of locks or queries. */
  | 'quota'
  /** The lock has locks below it. */
  | 'children'
  /** The node is leaving the cluster. The call was valid: retry it on another node. */
  | 'leaving'
  /** The view has changed since the query began, or its list could not be completed. The same query may succeed now. */
  | 'changed'
  /** The session's user lacks permission for this call. */
  | 'forbidden'

type Refusal = Extract<EngineEvent, { readonly kind: 'completion' | 'refused' }>

/** The reply to a call that cannot be executed. `reason` is a human-readable sentence. */
export function refusalOf(
  call: EngineCall | { readonly call: number },
  reason: string,
  code?: RefusalCode,
): Refusal {
  const why = { call: call.call, reason, ...(code === undefined ? {} : { code }) }
  if (!('lock' in call)) return { kind: 'refused', ...why }
  return { kind: 'completion', lock: call.lock, outcome: 'refused', ...why }
}

/**
 * One edge of a deadlock cycle. Lets a node truncate the description for a user who may not read that
 * lockspace.
 */
export interface CycleStep {
  /** Absent if unknown. Only a user who may read all lockspaces sees such a step. */
  readonly space?: string
  /** The offset of this wait in the description, just after the name of the waiting party. */
  readonly at: number
}

/** The value block of a resource. */
export interface ValueBlock {
  readonly bytes: Uint8Array
  /**
   * False when a writer died, the last value may be lost, or a conversion has not read the newest one. The bytes
   * are then the last known ones. After a down-conversion this is as the holder last saw it.
   */
  readonly valid: boolean
  /** Rises with each write and each invalidation. */
  readonly sequence: number
}

/** Lock state beyond the grant, which a client needs to reclaim the lock after a failover. */
export interface Noted extends Pick<ValueBlock, 'sequence' | 'valid'> {
  /** After an adoption: the parameters inherited from the orphan. */
  readonly owner?: string
  readonly priority?: number
}

/** An event from the engine to a session. */
export type EngineEvent =
  | {
      readonly kind: 'completion'
      readonly call: number
      readonly lock: number
      readonly outcome: Outcome
      /** The mode held after the call; absent when the lock is gone or was never granted. */
      readonly mode?: LockMode
      /**
       * The lock's fencing token after the call, in CW, PW or EX. It strictly increases with each grant on a
       * resource. A down-conversion from PW or EX to another of these modes keeps it. A conversion that fails
       * after a change of master may also bring a new token.
       */
      readonly token?: bigint
      /** The part of the resource that the lock has after the call; absent: all of it. */
      readonly range?: LockRange
      /** Present when the call was granted and used the value block. */
      readonly value?: ValueBlock
      /** The conversion demoted the lock to NL, so that others could proceed (`demote`). */
      readonly demoted?: boolean
      /** The granted `mode` is an alternate (`alternatePR`, `alternateCW`). */
      readonly alternate?: boolean
      /** Other locks of the session that this unlock freed, or whose calls this cancel ended. */
      readonly also?: readonly number[]
      /** State for a later reclaim. Only for a session that can fail over. */
      readonly noted?: Noted
      /** A human-readable reason for the failure. */
      readonly reason?: string
      /** The waits that the `reason` of a deadlock describes; absent when it names only this resource. No client gets them. */
      readonly cycle?: readonly CycleStep[]
      /** A machine-readable reason for the refusal. */
      readonly code?: RefusalCode
    }
  /** Another call waits for a mode that this lock blocks. It wants `range`, or else the whole resource. */
  | {
      readonly kind: 'blocking'
      readonly lock: number
      readonly mode: LockMode
      readonly range?: LockRange
    }
  /**
   * The call is queued, at position `place`. Sent only to a session that can fail over, whose client needs it
   * for a reclaim.
   */
  | {
      readonly kind: 'queued'
      readonly call: number
      readonly lock: number
      readonly place?: number
    }
  /** The lock is gone without an unlock, because its lockspace was left with `discard`. */
  | { readonly kind: 'lost'; readonly lock: number }
  /**
   * `count`: how many orphans the nodes began to free. An adoption at the same moment may have saved one of
   * them.
   */
  | { readonly kind: 'purged'; readonly call: number; readonly count: number }
  /** Answers `open-space` and `leave-space`. */
  | {
      readonly kind: 'space'
      readonly call: number
      readonly space: string
      readonly outcome: 'opened' | 'left'
      readonly attributes?: SpaceAttributes
    }
  /** A call that is not on a lock was invalid, or is currently impossible. Nothing has changed. */
  | {
      readonly kind: 'refused'
      readonly call: number
      readonly reason: string
      readonly code?: RefusalCode
    }
  /**
   * A membership change, for sessions that opened a lockspace with `lifecycle`. `stopped`: a view is
   * installed, and the resources of failed nodes grant nothing. `lost`: the failed nodes are guaranteed to
   * have stopped. `resumed`: all resources grant again. A newer view before `resumed` causes another
   * `stopped`, and one `resumed` for both.
   */
  | {
      readonly kind: 'recovery'
      readonly space: string
      readonly phase: 'stopped' | 'lost' | 'resumed'
      /** The number of the view. */
      readonly epoch: Epoch
      /** Ids of the members. */
      readonly members: readonly number[]
      /** Ids of the members that were removed without a graceful shutdown. */
      readonly lost: readonly number[]
    }
  /** Answers `query`. */
  | {
      readonly kind: 'report'
      readonly call: number
      readonly locks?: readonly LockReport[]
      /** Pagination cursor, present if there may be more locks. Pass it as `after`. */
      readonly next?: string
      /**
       * Locks may be missing. Either a node still waits for transfers after a takeover, or this node may not act
       * and reports what it knew.
       */
      readonly partial?: boolean
    }

/** One lock at its master: number `lock` of session `session` on `node`. */
export interface LockReport extends Partial<LockDetails> {
  readonly resource: ResourceName
  readonly node: NodeName
  readonly session: string
  readonly lock: number
  readonly queue: 'granted' | 'converting' | 'waiting'
  /** The mode that the lock holds. */
  readonly granted?: LockMode
  /** The mode that the lock waits for. */
  readonly wanted?: LockMode
  /** The fencing token of the last grant. */
  readonly token?: bigint
  /** The node that keeps the queues of the resource. */
  readonly master: NodeName
  /** How long the lock has been in its queue, whichever nodes were its master meanwhile. */
  readonly forMs: Millis
  /** The node that knows the master of the name. */
  readonly directory?: NodeName
  /** The lock's position in its queue, from 0; absent when granted. */
  readonly position?: number
  /**
   * Only in a list with `first`: how many further locks of this session, in the same queue and modes, were left out.
   * This lock is the oldest of them, and has no details.
   */
  readonly alike?: number
  readonly range?: LockRange
  readonly wantedRange?: LockRange
  /** The owner that the request named. */
  readonly owner?: string
  /** What the lock is for, as given in its request. */
  readonly label?: string
  readonly priority?: number
  readonly persistent?: boolean
  /** The holder asked for the lock with `keep`, and may not be using it. */
  readonly kept?: boolean
  /** The session has ended. */
  readonly orphan?: boolean
  /** A node of 0.5.0 may send it. It means nothing. */
  readonly handedOver?: boolean
  /** Deadlock detection counts the lock or call as its whole session's. Only in a list with `contended`. */
  readonly ofSession?: boolean
  /** The session's number of the parent lock, as it was in the request. */
  readonly parent?: number
}

/** What a report has only when its query asks for `details`. */
export interface LockDetails {
  /** The value block of the resource. */
  readonly value: ValueBlock
  readonly counts: LockCounts
  /** The locks that block this one, up to 64: first conflicting holders, then calls ahead in the queue. */
  readonly blockedBy: readonly LockName[]
  /** True if `blockedBy` may be incomplete: at 64 locks, with very long names, or among over 2,000 holders. */
  readonly moreBlockedBy?: boolean
  /** The queued calls that this lock blocks, up to 64. */
  readonly blocks: readonly LockName[]
  /** True if `blocks` may be incomplete: at 64 locks, with very long names, or among over 2,000 calls. */
  readonly moreBlocks?: boolean
}

/** How many locks are in each queue of the resource, and how many resources and locks are one level below. */
export interface LockCounts {
  readonly granted: number
  readonly converting: number
  readonly waiting: number
  readonly resourcesBelow: number
  readonly locksBelow: number
}

/** The name of one lock. `mode` is the blocking mode, granted or wanted; in `blocks` it is the wanted one. */
export interface LockName {
  readonly node: NodeName
  readonly session: string
  readonly lock: number
  readonly queue: 'granted' | 'converting' | 'waiting'
  readonly mode: LockMode
  /** How long the lock has been in its queue. */
  readonly forMs: Millis
}
