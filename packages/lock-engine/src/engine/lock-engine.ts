/** The public interface of the lock engine. */

import type { Epoch, Instant, Machine, NodeId } from '@holdfast/primitives'
import type { SearchFact } from '../deadlock/deadlock-search.ts'
import type { SessionQuota } from '../holder/quotas.ts'
import type { Census } from '../inspect/census.ts'
import type { LockSummary } from '../inspect/lock-summary.ts'
import type { LongWait } from '../inspect/long-waits.ts'
import type { EngineLockReport, HeldReport, SessionCounts } from '../inspect/reports.ts'
import type { EngineCall, EngineEvent, LockCall, ResourceName } from '../model/messages.ts'
import type { LockBacking } from '../model/reservation.ts'
import type { LedgerEntry, LedgerPlace, Route } from '../model/route.ts'
import type { TaskWait } from '../model/task-wait.ts'
import type { EngineView } from '../model/view.ts'
import type { Transfer } from '../protocol/transfer.ts'
import type { RouteStep } from '../reclaim/tables.ts'
import type { LockTimes } from '../services/lock-times.ts'
import type { EngineFact, EngineMessage } from '../services/services.ts'
import type { OrphansTaken } from '../takeover/inherited-orphans.ts'
import type { SavedLock, SavedRequest, SavedSession, SavedValue } from './saved/saved-lock.ts'

/** An input to the engine. */
export type EngineInput =
  | { readonly kind: 'tick' }
  | {
      readonly kind: 'session-opened'
      readonly session: number
      readonly label: string
      /** True for a session that gets `queued` events even without a route. */
      readonly wantsQueued?: boolean
    }
  /** Limits the locks of all sessions of one user together. The last `locksMax` of a user counts. */
  | ({ readonly kind: 'session-quota' } & SessionQuota)
  /**
   * Deadlock detection treats all sessions with this `program` as one party, on any node. Only a session's
   * first such input applies.
   */
  | { readonly kind: 'session-joint'; readonly session: number; readonly program: string }
  /**
   * Reports the calls that tasks await. Repeat it each second, also for the other sessions of `program` (at most 64
   * characters) that have locks of these tasks.
   */
  | {
      readonly kind: 'session-tasks'
      readonly session: number
      readonly program: string
      readonly waits: readonly TaskWait[]
    }
  /**
   * Enables failover for the session. Send this before its first call. With `replays`, the session has failed
   * over to this node: it lists its granted locks in `reclaim`, resends its unanswered calls, and reports
   * their queue positions. `reclaims-end` follows.
   */
  | {
      readonly kind: 'session-route'
      readonly session: number
      readonly route: Route
      readonly replays: boolean
    }
  | {
      readonly kind: 'reclaim'
      readonly session: number
      readonly entries: readonly LedgerEntry[]
      readonly places: readonly LedgerPlace[]
    }
  | { readonly kind: 'reclaims-end'; readonly session: number }
  /**
   * The session has migrated to another node. The engine drops its lock records, and `session-closed` frees
   * the locks that were not reclaimed.
   */
  | { readonly kind: 'session-replaced'; readonly session: number }
  | { readonly kind: 'call'; readonly session: number; readonly call: EngineCall }
  /** The session has ended. The engine frees its locks, and sends it no more events. */
  | { readonly kind: 'session-closed'; readonly session: number }
  /**
   * Frees these locks, given by the session's lock numbers, as if the session had ended. The caller has
   * already notified the session. While the session is leaving a lockspace this input is deferred, and frees
   * nothing if the locks have gained another child by then.
   */
  | {
      readonly kind: 'locks-revoked'
      readonly session: number
      readonly locks: readonly number[]
    }
  /** Frees one orphan that the session has left, and the orphans below it, as a purge does. */
  | { readonly kind: 'orphan-revoked'; readonly session: number; readonly lock: number }
  /** From a member of the installed view, over its link; `epoch` is what the sender had installed. */
  | {
      readonly kind: 'received'
      readonly from: NodeId
      readonly epoch: Epoch
      readonly message: unknown
    }

/** What the caller has to do for the engine, or may log. */
export type EngineOutput =
  | { readonly kind: 'send'; readonly to: NodeId; readonly message: EngineMessage }
  | { readonly kind: 'event'; readonly session: number; readonly event: EngineEvent }
  /** Obsolete: never emitted. */
  | { readonly kind: 'session-continued'; readonly session: number }
  /** Obsolete: never emitted. */
  | { readonly kind: 'session-taken'; readonly session: number }
  | RouteStep
  | OrphansTaken
  /** For the membership layer: the notes to include in the next view, replacing earlier proposals. */
  | { readonly kind: 'propose'; readonly notes: readonly string[] }
  | { readonly kind: 'observed'; readonly fact: EngineFact | SearchFact }

/**
 * The continuation of a recovery step; `undefined` if the step has finished. Each `next(now)` runs one more
 * chunk.
 */
export type Rest = Generator<void, void, Instant> | undefined

/** A chunk of the transfer records that other nodes, or this one, need in the installed view. */
export interface Portion {
  readonly transfers: readonly Transfer[]
  /** True if more lock records follow. Fetch them before `resume`. */
  readonly hasMoreLocks: boolean
  /** True for the last chunk in this view. */
  readonly isOver: boolean
}

type Request = Extract<LockCall, { readonly kind: 'request' }>

/**
 * The lock tables of one node.
 *
 * To connect several engines, deliver each `send` output to its target as a `received` input. The caller
 * guarantees:
 *
 * - Messages between two processes arrive in order and exactly once.
 * - A message from a newer view waits until the receiver has installed that view.
 * - Messages from processes outside the installed view are dropped.
 *
 * A malformed message or record changes nothing, and is reported as `observed`. On a view change,
 * `@holdfast/recovery` calls `install`, `transfers`, `resume`, `accept`, `activate` and `open` in the right
 * order.
 *
 * Long-running work is done in chunks, one per event-loop turn; `drain` ends a turn. While work remains,
 * `deadline()` is not later than now. The engine continues at the next `tick`, and accepts other calls in
 * between.
 */
export interface LockEngine extends Machine<EngineInput, EngineOutput> {
  /**
   * Fast path: grants a lock synchronously if a plain request would be granted and the name has no other
   * lock. Otherwise does nothing. Returns the fencing token, or `no-token` for a mode without one. The
   * client's `Shortcut` explains when to call this, and why it is safe.
   */
  grantNow(
    session: number,
    request: Pick<Request, 'lock' | 'resource' | 'mode' | 'notify' | 'label'>,
    now: Instant,
  ): bigint | 'no-token' | undefined
  /** Fast path for an unlock. Returns false if the caller must make an ordinary unlock call. */
  freeNow(session: number, lock: number, now: Instant): boolean
  /**
   * Executes a plain request or unlock of an uncontended lock, and returns its completion instead of an output. On
   * `undefined`, give the call to `handle`. Call it only when `handle` may get a call of this open session.
   */
  completeNow(session: number, call: LockCall, now: Instant): EngineEvent | undefined
  /**
   * Call when memory pressure begins and when it ends. Under pressure, some locks must be released before new
   * ones are accepted.
   */
  onMemory(isShort: boolean): void
  /** An actionable error message while memory pressure prevents new locks; otherwise `undefined`. */
  readonly memoryFault: string | undefined
  /**
   * Installs a view. Trees that change master stop granting. `install`, `resume`, `activate` and `open`
   * return a continuation (`Rest`) if one chunk is not enough. Run it to completion before the next `handle`.
   */
  install(view: EngineView, now: Instant): Rest
  /**
   * The next chunk of records that other nodes need in this view. Call until `isOver`. The result is an array
   * only if the view had `settled` without `lastActive`.
   */
  transfers(): Portion
  /** Resends pending calls, each to the node now responsible for it. */
  resume(): Rest
  /** Takes a transfer, from another node or from this one. Give each transfer once. */
  accept(from: NodeId, record: unknown): void
  /** Every member has sent its transfers, so the engine answers reclaims. `open` implies that. */
  transfersDone(): void
  /** The view is active: frees the locks of lost nodes. */
  activate(now: Instant): Rest
  /** Every member has sent its transfers: the trees that this node took over grant again. */
  open(now: Instant): Rest
  /**
   * Snapshots the orphans for the restart of a single-node cluster: up to 15 MiB, and none without
   * `withOrphans`. The given sessions survive the restart, and their persistent locks are saved as
   * `bequests`. All other sessions count as ended, so their persistent locks are saved as orphans.
   */
  save(
    sessions: Iterable<number>,
    options: { readonly withOrphans: boolean },
  ): ReadonlyMap<number, SavedSession>
  /**
   * Grants a saved lock again, with its token and value. Returns false when that is impossible. Call this before `open`, and
   * before any call of a program.
   */
  restore(session: number, lock: SavedLock | SavedRequest, now: Instant): boolean
  /**
   * Snapshots the value blocks of a single-node cluster. A writer outside these sessions invalidates its
   * value. Compact locks have none. `hasAllValues` is false if some did not fit.
   */
  saveValues(sessions: Iterable<number>): {
    readonly values: readonly SavedValue[]
    readonly hasAllValues: boolean
  }
  /**
   * Declares the saved values complete: a resource that gets no `restoreValue` in this view has the empty,
   * valid value. Call this before the first `restoreValue`.
   */
  expectAllValues(): void
  /** Call this before `restore`, and before `open`. */
  restoreValue(value: SavedValue): void
  /**
   * The reservations that this engine enforces where it is the master: claims that belong to no session. The
   * caller replicates them to all engines, and changes them only between the steps of recovery.
   */
  readonly reserved: {
    /** The reservations that the caller has to end. */
    readonly unwanted: ReadonlySet<string>
    /** The claim of a session's lock as text. `undefined` unless it is a granted root lock of that lockspace. */
    claimOf(session: number, lock: number, space: string): string | undefined
    /** True if the lock has reservations, own or inherited. These two are cheaper than `backingOf`. */
    isBacked(session: number, lock: number): boolean
    isPersistent(session: number, lock: number): boolean
    /** `undefined` once the session has ended or moved. */
    backingOf(session: number, lock: number): LockBacking | undefined
    /** This node's persistent locks and orphans, without tickets and markers. `orphan` is the claim of one. */
    lasting(): Iterable<{
      readonly session: number
      readonly lock: number
      readonly orphan?: string
    }>
    /** The reservations that back the lock of that name. */
    backing(name: string): readonly { readonly id: string; readonly text: string }[]
    /** The lockspace of a reservation. */
    spaceOf(id: string): string | undefined
    /** Ignores a known id, and a malformed claim. */
    add(id: string, claim: string, now: Instant): void
    /** `isAbandoned`: it has expired or was purged, which counts like the death of a holder. */
    remove(id: string, isAbandoned: boolean, now: Instant): void
    /** True while `replaceOldOrphans` has work, or may get some from sessions that have ended. */
    readonly expectsOldOrphans: boolean
    /**
     * Lets their reservations stand for this node's orphans beyond `backlogFrom`. Stops at a lock whose reservations the
     * caller is changing. Returns true if it has to be called again in the next turn.
     */
    replaceOldOrphans(isChanging: (session: number, lock: number) => boolean, now: Instant): boolean
  }
  /** True if a session may fail over to this node with so many locks. They may exceed `locksMax`. */
  hasRoomFor(locks: number): boolean
  /**
   * True if the inputs since the last `drain` have used up the work budget. The caller should then yield to
   * the event loop.
   */
  readonly isSpent: boolean
  /** The steps of work since the last `drain`, in the unit of the limit `portion`. */
  readonly workDone: number
  /** How many locks a session has, in any state. Unlike `countsOf`, this reads none of them. */
  sizeOf(session: number): number
  /** True when the end of the session may leave orphans. */
  hasPersistentLocks?(session: number): boolean
  /** How long the locks that this node masters were waited for and held. */
  readonly times: LockTimes
  /** How many locks the sessions of this node have, in any state. */
  readonly lockCount: number
  /** How many locks, names and entries of the directory the tables have. Their memory grows with this number. */
  readonly rowCount: number
  /** True when this node holds no lock and masters none. */
  readonly idle: boolean
  /** The sessions, open or ended, that have locks which could stay as orphans. */
  sessionsWithLocks(): readonly number[]
  /** True when no session holds or wants a lock, and this node masters none. Lockspaces may be open, and orphans may stay. */
  readonly quiet: boolean
  /** Like `quiet`, but this node may master orphans. Reads all of them. */
  readonly hasOnlyOrphans?: boolean
  /** True when this node is the holder of an orphan. */
  readonly hasOrphans: boolean
  /**
   * Calls the listener with the session that left an orphan, before any event shows that it was freed or adopted.
   * Only a single-node cluster reports every such end.
   */
  watchOrphans?(listener: (session: number) => void): void
  /** True when the session has left this lock as an orphan. Reads all orphans of the node, if the session has any. */
  isOrphan(session: number, lock: number): boolean
  /** True while the session leaves a lockspace. The engine carries out its later inputs after that. */
  isLeaving(session: number): boolean
  /** True when the session has a granted lock. */
  holds(session: number): boolean
  /** True while the session is open, and while a lock of it is left, such as an orphan. */
  knows(session: number): boolean
  /** How many locks a session has been granted, and how many new ones it waits for. */
  countsOf(session: number): SessionCounts
  /** The same for operators: without the locks that only serve a recipe, such as a semaphore's permits. */
  usageOf(session: number): SessionCounts
  /** How many orphans this node keeps. The first member adds all tickets and markers, so the sum over all members has each once. */
  countOrphans(): number
  /** The lockspace and the granted mode of a session's lock. `undefined` when the session has no such lock. */
  placeOf(session: number, lock: number): LockSummary | undefined
  /**
   * Summaries of a session's locks by number, or only of one owner's. Plain granted locks may be omitted, and
   * locks being unlocked always are.
   */
  placesOf(session: number, owner?: string): Iterable<readonly [number, LockSummary]>
  /**
   * A lock of a session and the locks below it, by the session's own numbers. Empty when the session has no such
   * lock.
   */
  subtreeOf(session: number, lock: number): readonly number[]
  /**
   * Lists at most `limit` locks that this node masters. `withUnlisted` includes adopted orphans, for
   * checkers. `onlyContended` omits resources without waiters.
   */
  locks(
    limit: number,
    options?: { readonly withUnlisted?: boolean; readonly onlyContended?: boolean },
  ): readonly EngineLockReport[]
  /** Counts the locks, one resource in each step. Other calls may come between two steps. */
  census(): Generator<void, Census>
  /**
   * Finds the calls queued in the interval (`after`, `until`] that still wait. Incremental, like `census`.
   */
  longWaits(after: Instant, until: Instant): Generator<void, readonly LongWait[]>
  /** What the task holds that awaits the call on this lock, by `session-tasks`. */
  taskHoldsOf(session: number, lock: number): readonly number[] | undefined
  /** The resource of a session's lock; `undefined` when the session has no such lock. */
  resourceOf(session: number, lock: number): ResourceName | undefined
  /** The locks that this node's sessions hold, for checkers. */
  held(): readonly HeldReport[]
  /** Throws `InvariantViolation` when the tables contradict each other or the rules. */
  checkInvariants(): void
  /** The state as a string, for test traces. */
  describe(): string
}
