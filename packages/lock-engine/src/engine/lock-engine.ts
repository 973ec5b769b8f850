/** The lock engine as its caller sees it. */

import type { Epoch, Instant, Machine, NodeId } from '@holdfast/primitives'
import type { SearchFact } from '../deadlock/deadlock-search.ts'
import type { SessionQuota } from '../holder/quotas.ts'
import type { Census } from '../inspect/census.ts'
import type { LongWait } from '../inspect/long-waits.ts'
import type { LockPlace } from '../inspect/places.ts'
import type { EngineLockReport, HeldReport, SessionCounts } from '../inspect/reports.ts'
import type { EngineCall, EngineEvent, LockCall, ResourceName } from '../model/messages.ts'
import type { LedgerEntry, LedgerPlace, Route } from '../model/route.ts'
import type { GivenView } from '../model/view.ts'
import type { Transfer } from '../protocol/transfer.ts'
import type { RouteStep } from '../reclaim/tables.ts'
import type { LockTimes } from '../services/lock-times.ts'
import type { EngineFact, EngineMessage } from '../services/services.ts'
import type { OrphansTaken } from '../takeover/left-orphans.ts'
import type { SavedLock, SavedRequest, SavedSession, SavedValue } from './saved/saved-lock.ts'

/** What the caller tells the engine. */
export type EngineInput =
  | { readonly kind: 'tick' }
  | { readonly kind: 'session-opened'; readonly session: number; readonly label: string }
  /** Outdated: changes nothing. Use `session-route`. */
  | {
      readonly kind: 'session-ticket'
      readonly session: number
      readonly ticket?: string | undefined
    }
  /** Limits the locks of all sessions of one user together. The last `locksMax` of a user counts. */
  | ({ readonly kind: 'session-quota' } & SessionQuota)
  /** The deadlock search takes all sessions with this `program` as one party, on whichever node they are. The first name counts. */
  | { readonly kind: 'session-joint'; readonly session: number; readonly program: string }
  /**
   * The session can move to another node. Give this before its first call. With `replays` the session has moved here: it
   * names its granted locks in `reclaim`, repeats its unanswered calls, and names their places. `reclaims-end` follows.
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
  /** The session goes on elsewhere. The engine forgets its locks, and `session-closed` frees those that were not reclaimed. */
  | { readonly kind: 'session-replaced'; readonly session: number }
  | { readonly kind: 'call'; readonly session: number; readonly call: EngineCall }
  /** The session has ended. The engine frees its locks, and sends it no more events. */
  | { readonly kind: 'session-closed'; readonly session: number }
  /**
   * Frees these locks, named by the session's own numbers, as at the end of the session. The caller has told the
   * session before. While the session leaves a lockspace this input waits, and frees nothing if a further lock is below these by then.
   */
  | {
      readonly kind: 'locks-revoked'
      readonly session: number
      readonly locks: readonly number[]
      /** @deprecated The engine does not read it. */
      readonly lost?: readonly number[]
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
  /** Outdated: no engine says this. */
  | { readonly kind: 'session-continued'; readonly session: number }
  /** Outdated: no engine says this. */
  | { readonly kind: 'session-taken'; readonly session: number }
  | RouteStep
  | OrphansTaken
  /** For the membership: what the next view should bring, instead of what was proposed before. */
  | { readonly kind: 'propose'; readonly notes: readonly string[] }
  | { readonly kind: 'observed'; readonly fact: EngineFact | SearchFact }

/** What is left of a step of recovery; `undefined` when the step is over. Each `next(now)` does one more portion. */
export type Rest = Generator<void, void, Instant> | undefined

/** Some of the records that other nodes, or this one, need in the installed view. */
export interface Portion {
  readonly transfers: readonly Transfer[]
  /** True when more records of locks follow. Ask for them before `resume`. */
  readonly hasMoreLocks: boolean
  /** True for the last portion in this view. */
  readonly isOver: boolean
}

type Request = Extract<LockCall, { readonly kind: 'request' }>

/**
 * The lock tables of one node.
 *
 * To connect several engines, carry each `send` output to its engine as a `received` input. The caller guarantees:
 *
 * - Messages between two processes arrive in order and exactly once.
 * - A message from a newer view waits until the receiver has installed that view.
 * - Messages of processes outside the installed view are dropped.
 *
 * A malformed message or record changes nothing, and an `observed` fact reports it. When the view changes,
 * `@holdfast/recovery` calls `install`, `transfers`, `resume`, `accept`, `activate` and `open` in the right order.
 *
 * The engine does long work in portions, one in each turn, and `drain` ends a turn. While work is left, `deadline()`
 * is not later than now. The engine goes on at the next `tick`, and takes other calls in between.
 */
export interface LockEngine extends Machine<EngineInput, EngineOutput> {
  /**
   * Grants a lock within the call, if a plain request would be granted and no other lock is on the name.
   * Otherwise does nothing. Returns the token, or `no-token` in a mode without one. `Shortcut` of the client
   * says when to ask, and why the answer is right.
   */
  grantNow(
    session: number,
    request: Pick<Request, 'lock' | 'resource' | 'mode' | 'notify' | 'label'>,
    now: Instant,
  ): bigint | 'no-token' | undefined
  /** @deprecated Always false: give the input to `handle` in its turn. */
  overtake(input: Extract<EngineInput, { kind: 'call' | 'received' }>, now: Instant): boolean
  /** Returns false when the caller has to make an ordinary unlock. */
  freeNow(session: number, lock: number, now: Instant): boolean
  /**
   * Call this when the memory of the process runs short, and when it has room again. While memory is short, some
   * locks have to go before others can come.
   */
  onMemory(isShort: boolean): void
  /** Why there is no room for another lock, and what to do; `undefined` when there is room. */
  readonly memoryFault: string | undefined
  /**
   * Installs a view. Trees that change their master stop granting. `install`, `resume`, `activate` and `open` return a
   * `Rest` when one portion is not enough. Run the `Rest` to its end before the next `handle`.
   */
  install(view: GivenView, now: Instant): Rest
  /** The next records that other nodes need in this view. Ask again until `isOver`. It is a list only after a view with `settled` alone. */
  transfers(): Portion & readonly Transfer[]
  /** Sends pending calls again, each to the node that answers for it now. */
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
   * The orphans, for the next start of a node that is the only member: up to 15 MiB, and none without `withOrphans`. The
   * given sessions go on, and their persistent locks are `bequests`. The others count as ended, so theirs are orphans.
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
   * The value blocks of a node that is the only member. A writer outside these sessions makes its value not valid. Lone locks
   * have none. `hasAllValues` is false when some did not fit.
   */
  saveValues(sessions: Iterable<number>): {
    readonly values: readonly SavedValue[]
    readonly hasAllValues: boolean
  }
  /** Each resource for which no `restoreValue` follows in this view has the empty, valid value. Call this before the first one. */
  expectAllValues(): void
  /** Call this before `restore`, and before `open`. */
  restoreValue(value: SavedValue): void
  /** True when the node may take so many more locks. */
  hasRoomFor(locks: number): boolean
  /** True when the inputs since the last `drain` have cost a whole portion. Then let the event loop have a turn. */
  readonly isSpent: boolean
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
  /** True when this node is the holder of an orphan. */
  readonly hasOrphans: boolean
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
  /** The lockspace and the granted mode of a session's lock. `undefined` when the session has no such lock. */
  placeOf(session: number, lock: number): LockPlace | undefined
  /** The locks of a session by their numbers, or only those of an owner. Plain granted locks may be missing, and ending ones are. */
  placesOf(session: number, owner?: string): Iterable<readonly [number, LockPlace]>
  /**
   * A lock of a session and the locks below it, by the session's own numbers. Empty when the session has no such
   * lock.
   */
  subtreeOf(session: number, lock: number): readonly number[]
  /**
   * The locks that this node masters, for people; at most `limit`. A checker also wants the unlisted ones.
   * `onlyContended` leaves out the resources on which no call waits.
   */
  locks(
    limit: number,
    options?: { readonly withUnlisted?: boolean; readonly onlyContended?: boolean },
  ): readonly EngineLockReport[]
  /** Counts the locks, one resource in each step. Other calls may come between two steps. */
  census(): Generator<void, Census>
  /** Finds the calls that were queued after one instant and until another one, and still wait. Works like `census`. */
  longWaits(after: Instant, until: Instant): Generator<void, readonly LongWait[]>
  /** The resource of a session's lock; `undefined` when the session has no such lock. */
  resourceOf(session: number, lock: number): ResourceName | undefined
  /** The locks that this node's sessions hold, for checkers. */
  held(): readonly HeldReport[]
  /** Throws `InvariantViolation` when the tables contradict each other or the rules. */
  checkInvariants(): void
  /** The state as a text, for the trace of a test. */
  describe(): string
}
