/**
 * The messages between a client and its node. The client sends calls, and the node sends events. An
 * embedded program uses the same ones. `@holdfast/lock-engine` defines the calls on locks and lockspaces,
 * and this file defines the others.
 */

import type {
  EngineCall,
  LockName as EngineLockName,
  LockCall,
  LockReport as MasterReport,
  TaskWait,
} from '@holdfast/lock-engine/internal'
import type { EngineEvent } from '@holdfast/lock-engine/messages'
import type { Millis, NodeName } from '@holdfast/primitives'
import type { NodeStatus } from './node-status.ts'
import type { RouteCall, RouteEvent } from './route-messages.ts'
import type { LinkTarget, Program, SessionReport } from './session-report.ts'

export type {
  GrantTerms,
  LockCall,
  LockCounts,
  LockFilter,
  LockMode,
  LockRange,
  Outcome,
  RefusalCode,
  ResourceName,
  SpaceAttributes,
  ValueBlock,
} from '@holdfast/lock-engine/internal'
export { refusalOf } from '@holdfast/lock-engine/internal'
export { lockModes, nameOfBytes, nameOfText, textOfName } from '@holdfast/lock-engine/messages'
export type {
  AwaitedSession,
  AwaitedSessions,
  Impairment,
  MemberCounts,
  MemberReport,
  MissingReport,
  NodeStatus,
  StoreReport,
  Trouble,
  VoteCount,
  WitnessReport,
} from './node-status.ts'
export type { LinkTarget, Program, SessionReport } from './session-report.ts'

type EngineQuery = Extract<EngineCall, { readonly kind: 'query' }>
type EngineReport = Extract<EngineEvent, { readonly kind: 'report' }>

/** A lock by its name, and the program that has it. */
export interface LockName extends EngineLockName {
  readonly program?: Program
  readonly sessionId?: string
}

/** A lock as its master sees it, and the program that has it or waits for it. */
export interface LockReport extends MasterReport {
  /** For an orphan, the program that left it. Absent when the node of the session did not answer in time. */
  readonly program?: Program
  /** The `id` of the session, as in `SessionReport`. */
  readonly sessionId?: string
  readonly blockedBy?: readonly LockName[]
  readonly blocks?: readonly LockName[]
  /** For a waiting call: the numbers (`lock`) of the locks of the same session that its task holds. */
  readonly taskHolds?: readonly number[]
}

/** What a client may ask of its node. */
export type SessionCall =
  | Exclude<EngineCall, EngineQuery>
  /** Names the program that has the session. Sent once, before any other call. Has no answer. */
  | ({ readonly kind: 'introduce'; readonly call: number } & Pick<Program, 'name' | 'host' | 'pid'>)
  /**
   * Queries the node. The answer is `report` or `refused`. `after` returns the next page of `sessions` or
   * `locks`. A `status` with `scope` cluster includes the counts of all members. The other fields are for
   * `locks`.
   */
  | ({
      readonly kind: 'query'
      readonly what: 'status' | 'locks' | 'sessions'
      /** As in `ping`. */
      readonly version?: number
    } & EngineQuery)
  /**
   * Revokes a session, or one of its locks. The program is notified at once, and the locks are freed as soon
   * as it can no longer rely on them. The answer is `revoked` or `refused`.
   */
  | {
      readonly kind: 'revoke'
      readonly call: number
      /** A session by its id, by the first 8 or more digits of that, or as `n1/3`. With `#5`: its lock with the number 5. */
      readonly target: string
      /** The reason, for the program and for the log of its node. */
      readonly why?: string
    }
  /** Answers `revoking`: the program has stopped using these locks. */
  | {
      readonly kind: 'give-up'
      readonly call: number
      readonly locks: readonly number[]
    }
  /**
   * An admin command that changes the cluster, such as `remove n3`. The answer is `ordered` once an agreed
   * view contains the change, or `refused`.
   */
  | { readonly kind: 'order'; readonly call: number; readonly order: string }
  /**
   * Announces the client's protocol version and its session secret: see `offer.ts`. A session that supports
   * failover receives `attached`.
   */
  | {
      readonly kind: 'ticket'
      readonly call: number
      readonly ticket?: string
      /** Nodes ignore it. One of 0.5.0 demands it, and caps the lease by any value but 0. */
      readonly outliveMs: Millis
    }
  | RouteCall
  /** Only a client of 0.5.0 sends it. The answer is `saved` if the session has an extension, and otherwise `refused`. */
  | { readonly kind: 'save'; readonly call: number }
  /**
   * Makes the cluster keep the claim of the lock `held` for `forMs`, whatever becomes of the lock and its node.
   * Safe to repeat. The answer is `reserved` or `refused`.
   */
  | {
      readonly kind: 'reserve'
      readonly call: number
      readonly space: string
      readonly id: string
      readonly held: number
      readonly forMs: Millis
      /** True for a marker of `runOnce`, which nobody redeems. */
      readonly isMarker: boolean
    }
  /** Ends a reservation. Of all calls for one id, only those with the first `nonce` get `done`. */
  | {
      readonly kind: 'unreserve'
      readonly call: number
      readonly space: string
      readonly id: string
      readonly nonce: string
    }
  /** Keeps the session alive. The answer returns `sent` unchanged. */
  /** `version`: that of the client, once on each connection. */
  | {
      readonly kind: 'ping'
      readonly call: number
      readonly sent: number
      readonly version?: number
      /** Deadlock detection treats the home and the links with this flag as one party. */
      readonly isJoint?: boolean
      /** Calls of this session that tasks with locks await. */
      readonly tasks?: readonly TaskWait[]
      /** A client of 0.5.0 may send it. It means nothing. */
      readonly tasksOf?: string
      /** For the home: the incarnations of the nodes at which the session has links. It records them with the lease. */
      readonly links?: readonly string[]
      /**
       * Asks for the lease of the program's session on another connection to this node, by its name in `opened`.
       */
      readonly renews?: Readonly<Record<'session' | 'secret', string>>
      /** Asks to extend the lease to the session timeout, but at most to this. */
      readonly timeoutMs?: Millis
      /** Answers `wantsToken`: the SHA-256 of the token that the program has now, in hexadecimal digits. */
      readonly tokenDigest?: string
    }
  /**
   * Ends the session and frees its locks. After `closed`, it acknowledges that the program has been notified.
   * `isLoss`, for the node's metrics: the client has given up locks, as at the end of its lease.
   */
  | { readonly kind: 'close'; readonly call: number; readonly isLoss?: boolean }

/** What a ping may tell besides. */
export type PingReport = Pick<Extract<SessionCall, { readonly kind: 'ping' }>, 'tasks' | 'links'>

/** Calls that the session makes by itself. */
export type OwnCall = Extract<
  SessionCall,
  {
    readonly kind: 'ping' | 'close' | 'ticket' | 'introduce' | 'give-up' | RouteCall['kind']
  }
>

/** Calls that name no lock and have an answer of their own. */
export type PlainCall = Exclude<SessionCall, LockCall | OwnCall>

/** Why a node ends a session that its client has not closed. */
export type LossReason =
  /** The client was silent for longer than its lease. */
  | 'session-expired'
  /** No quorum supports the node any more. */
  | 'authority-lost'
  /** The cluster has agreed on a view without the node. */
  | 'node-evicted'
  /** The node has shut down. */
  | 'node-stopped'
  /** An operator has revoked the session or the lock, or the session's failover took too long. */
  | 'revoked'

/** An event from a node to a client. */
export type SessionEvent =
  /** The first event of a session. */
  | {
      readonly kind: 'opened'
      /** The name of the session in the cluster, such as `n1/3`. */
      readonly session: string
      /** How long the client may be silent. */
      readonly leaseMs: Millis
      readonly node: NodeName
    }
  | Exclude<EngineEvent, EngineReport>
  | ({
      readonly kind: 'report'
      readonly status?: NodeStatus
      /** With the status: the members over which names are hashed. Empty if the session may open no links. */
      readonly linkTargets?: readonly LinkTarget[]
      /** A node of 0.5.0 sends these two with the status. They mean nothing. */
      readonly directory?: readonly Omit<LinkTarget, 'incarnation'>[]
      readonly reserves?: boolean
      readonly sessions?: readonly SessionReport[]
      readonly locks?: readonly LockReport[]
    } & Omit<EngineReport, 'locks'>)
  /** Answers `revoke`: the program of the session was notified. */
  | { readonly kind: 'revoked'; readonly call: number }
  /** An operator takes these locks away. The node frees them when the program answers with `give-up`. */
  | { readonly kind: 'revoking'; readonly locks: readonly number[]; readonly detail: string }
  | RouteEvent
  /** Answers `save`. It grants no lease, so `keptMs` is 0. */
  | {
      readonly kind: 'saved'
      readonly call: number
      readonly keptMs: Millis
    }
  /**
   * Answers `reserve` and `unreserve`. `gone`: there is no such lock or reservation. `retry`: the outcome is
   * unknown, as after a view change.
   */
  | {
      readonly kind: 'reserved'
      readonly call: number
      readonly outcome: 'done' | 'gone' | 'retry'
    }
  /** The newest view contains the change of the admin command. */
  | { readonly kind: 'ordered'; readonly call: number }
  | {
      readonly kind: 'pong'
      readonly call: number
      readonly sent: number
      /**
       * The lease duration: how long the node may still act, on its own clock, from when it read the ping.
       */
      readonly authorityMs: Millis
      /** Answers `timeoutMs`: the duration of the lease with its extension. */
      readonly extendedMs?: Millis
      /** In place of `extendedMs` while the route is not registered. It counts from the event `registered` on. */
      readonly offeredMs?: Millis
      /** A human-readable reason why the node's lease is about to expire. */
      readonly threat?: string
      /** A member is silent, or the leases of a lost one have not run out. */
      readonly isRecovering?: boolean
      /** The user has a newer token than this connection has shown. */
      readonly wantsToken?: boolean
      /** Answers a ping that names a version, if the node grants a lease. */
      readonly clusterId?: string
      /** That of the node's view, if it grants a lease. From version 9 on. */
      readonly epoch?: number
      /** The version of the node: see `wire-version.ts`. */
      readonly version?: number
    }
  /**
   * The node is shutting down gracefully, and will soon grant this session no new locks, except children of
   * its own. It may end the session after `forMs`: fail over, or finish and unlock.
   */
  | { readonly kind: 'leaving'; readonly forMs: Millis }
  /** Withdraws `leaving`: an operator has ended the drain. From version 9 on. */
  | { readonly kind: 'staying' }
  /**
   * The last event of a session. All its pending calls complete as `lost`, and its locks must no longer be
   * relied on. The event comes before the cluster can grant any of them again.
   */
  | {
      readonly kind: 'closed'
      /** `continued`: the session has failed over to another connection. */
      readonly reason: LossReason | 'asked' | 'refused' | 'continued'
      /** Human-readable details of the reason. */
      readonly detail?: string
      /**
       * After its restart the node waits this long for the session. So the program may keep relying on its
       * locks, and reclaim them then.
       */
      readonly keptMs?: Millis
    }
