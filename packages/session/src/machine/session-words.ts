/** The inputs and outputs of a session machine. */

import type { Claim } from '@holdfast/lock-engine/rules'
import type { Instant, Millis, NumberMap } from '@holdfast/primitives'
import type { LockEnd, SessionEnd } from '../ends.ts'
import type { LockCall, LockMode, PlainCall, SessionCall, SessionEvent } from '../messages.ts'

export type Event<Kind extends SessionEvent['kind']> = Extract<
  SessionEvent,
  { readonly kind: Kind }
>
/** The event that ends a call on a lock. */
export type CompletionEvent = Event<'completion'>
/** The first event of a session. */
export type Opened = Event<'opened'>
/** The event that tells of a change of the cluster. */
export type RecoveryEvent = Event<'recovery'>
/** The events that can answer a call that names no lock. */
export type Answer = Event<
  'report' | 'purged' | 'space' | 'ordered' | 'revoked' | 'saved' | 'refused'
>

/** Gets the news of a lock that are no answers to its calls, from its grant on. */
export interface LockListener {
  /** With it, the listener hears of the loss as soon as the program discards the lockspace, and requests keep their order. */
  readonly resource?: { readonly space: string; readonly name: string }
  /** The lock above this one. A session with backups needs it with each call. */
  readonly parentNumber?: number | undefined
  /** The mode and the range by the last completion. They show whether a conversion without an answer was done. */
  readonly claim?: Claim
  /** The lock blocks a request in this mode. */
  heardBlocking(wanted: LockMode): void
  /** The program has unlocked the lock, or a lock above it. */
  heardUnlocked(): void
  /** The lock may no longer be trusted. */
  heardLost(end: LockEnd): void
}

/** A call that names a lock, and its listeners. */
export interface AskedOfLock {
  readonly kind: 'call'
  readonly call: LockCall
  readonly listener?: LockListener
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

/** A lock that is held or asked for, on its way to the heir. */
export interface MovedLock {
  readonly lock: number
  readonly listener: LockListener | undefined
  /** The calls on the lock that have not ended, in order. */
  readonly calls: readonly AskedOfLock[]
}

/** Proves to a node that the heir may take the locks of a former one. */
export interface Credentials {
  readonly session: string
  readonly ticket: string
}

/** The numbers of the lost locks, for each of several sessions. */
export type LostSets = ReadonlySet<ReadonlySet<number>>

/** A session, in the form that its heir uses. */
export interface FormerSession {
  /** True when the session only waits for the next one. */
  readonly isAdrift: boolean
  /** True when the node has stopped or died, and its next start keeps the locks. */
  readonly isSaved: boolean
  /** `isWanted`: the program wants a node that is alone to save its locks. */
  readonly saved: { readonly isWanted: boolean }
  /** True when the session has asked for backups of the locks of another one. */
  readonly hadBackups: boolean
  /** The locks whose first request an older session may still have. */
  readonly repeated: ReadonlySet<number>
  /** The locks that the program has held and lost, and that may still come to the heir. */
  readonly lost: { readonly sets: LostSets }
  /** Hears whether a grant of a persistent request may have stayed behind as an orphan. */
  readonly doubts: {
    /** The nodes have answered for all locks of the session. */
    onKnown(): void
    /** An heir has ended during the move. */
    onHeirLost(): void
  }
  /** `undefined` when no other session can continue this one. */
  readonly credentials: Credentials | undefined
  /** Why the node has freed the locks of the session. Then only their backups are left. */
  readonly freedBy: SessionEnd | undefined
  /** Stops the session: it sends only pings, and keeps its calls for the heir, which has that trust. */
  release(heir: Trusted): void
  /** True for a lock that this session holds, until the heir takes it. */
  readonly holds: (lock: number) => boolean
  /** Gives a lock to the heir. `undefined` when this session has no lock of that number. */
  take(lock: number): MovedLock | undefined
  /** The node has offered all locks of this session. A repeated one that comes later is that of an older session. */
  noteAnswered(): void
  /** Adds each lock that this session holds or asks for below one of `gone`. */
  addLocksBelow(gone: Set<number>): void
  /** Gives the heir the requests that need not wait for an answer of the former node. */
  takeIndependent(): readonly MovedLock[]
  /** Gives the heir the requests that wait below these locks. */
  takeBelow(parents: NumberMap<unknown>): readonly MovedLock[]
  /**
   * Ends the session, and with it each lock that was not taken. Returns the calls that have to be made
   * again. `isKnown`: each node that may have had the locks has answered, so the remaining ones were unlocked.
   */
  leave(isKnown: boolean): readonly Asked[]
}

/** Until when the locks of a session may be trusted. The instant changes with each pong. */
export interface Trusted {
  /** By the clock of the program. */
  readonly promisedUntil: Instant
}

/** What a stand-in has done and heard for its program, by the clock of the program. */
export type StandInNews =
  | { readonly kind: 'asked'; readonly at: Instant }
  /** `at`: when the node was asked. */
  | { readonly kind: 'answered'; readonly at: Instant; readonly authorityMs: Millis }
  /** `keptMs`: as in the event `closed`. */
  | { readonly kind: 'ended'; readonly end: SessionEnd & { readonly keptMs?: Millis } }

interface DropBackups {
  readonly kind: 'drop-backups'
  readonly locks: readonly number[]
  /** True when the program has lost the locks, so that it may not have written a newer value. */
  readonly isLost: boolean
}

/** From the second session, for the first one: some call waits for the backup of this lock. */
interface BackupBlocks {
  readonly kind: 'backup-blocks'
  readonly lock: number
}

/** What the program of a session tells the machine. */
export type SessionInput =
  | { readonly kind: 'tick' }
  | AskedOfLock
  | AskedOfNode
  | { readonly kind: 'event'; readonly event: SessionEvent }
  /** `isOwn`: the program's side has ended the connection, so the node may live on. */
  | { readonly kind: 'disconnected'; readonly reason: string; readonly isOwn?: boolean }
  /** The machine was suspended, and its monotonic clock did not count that time. */
  | { readonly kind: 'clock-jumped' }
  | { readonly kind: 'close' }
  /** The program may have stood still, and reads what its stand-in did meanwhile. Comes before all else. */
  | { readonly kind: 'heard'; readonly news: StandInNews }
  /** Continues that session, because its connection has ended or its node leaves. */
  | { readonly kind: 'continue'; readonly former: FormerSession }
  /** The program has a second session on another node, for backups of the locks of this one. Or that has ended. */
  | { readonly kind: 'second'; readonly isOpen: boolean }
  /** Asks for backups of these locks and of those above them, however young they are. */
  | { readonly kind: 'back-up-now'; readonly locks: readonly number[] }
  /** For the second session: gets backups of these locks. */
  | { readonly kind: 'back-up'; readonly former: FormerSession; readonly locks: readonly number[] }
  /** For the second session: gives backups back. */
  | DropBackups
  /** The second session has no backups of these locks. */
  | { readonly kind: 'no-backups'; readonly locks: readonly number[] }
  | BackupBlocks
  /**
   * No other node can be reached. An adrift session then ends. A session whose node leaves gives up its places in
   * queues.
   */
  | { readonly kind: 'abandoned'; readonly reason: string }

/** What the program has to do for the machine, or what it hears. */
export type SessionOutput =
  | { readonly kind: 'send'; readonly call: SessionCall }
  /** The node has answered the first ping, so the program may make calls. */
  | { readonly kind: 'ready'; readonly opened: Opened }
  /** The node may act and does not leave, so it grants locks from now on. */
  | { readonly kind: 'authority' }
  /** The connection has failed. Another session can continue this one while its locks are trusted. */
  | { readonly kind: 'adrift'; readonly reason: string }
  /** The lock, or a call that asks for it, has come to this session from a former one. */
  | ({ readonly kind: 'moved' } & LockWithListener)
  /**
   * `open`: some locks should have backups. `close`: the program has had only short locks for a while, or the second node
   * answers too slowly. `find`: a request has waited for a while, so learn where it could move, but open nothing.
   */
  | { readonly kind: 'second-session'; readonly wish: 'open' | 'close' | 'find' }
  /** These locks should have backups. Is passed on to the second session. */
  | { readonly kind: 'back-up'; readonly locks: readonly number[] }
  /** Is passed on to the second session. */
  | DropBackups
  /** From the second session, for the first one. It follows each answer about backups, also without locks. */
  | { readonly kind: 'no-backups'; readonly locks: readonly number[] }
  | BackupBlocks
  /** This session takes nothing more from the former one. Give that one a tick, so that its program hears the rest. */
  | { readonly kind: 'continued'; readonly former: FormerSession }
  /** The node leaves the cluster. It grants no new locks, and may end the session after `forMs`. */
  | { readonly kind: 'leaving'; readonly forMs: Millis }
  /** The node has read enough calls, so the program may ask for new locks. */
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
  | ({ readonly kind: 'blocking'; readonly mode: LockMode } & LockWithListener)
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

/** The kind of event that answers each call, unless the node refuses the call. */
export interface AnswerKinds {
  readonly query: 'report'
  readonly purge: 'purged'
  readonly 'open-space': 'space'
  readonly 'leave-space': 'space'
  readonly order: 'ordered'
  readonly revoke: 'revoked'
  readonly save: 'saved'
}

/** The events that can answer a call of this kind. */
export type AnswerTo<Call extends { readonly kind: PlainCall['kind'] }> = Event<
  AnswerKinds[Call['kind']]
>
