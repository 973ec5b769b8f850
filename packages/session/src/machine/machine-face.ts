/** The interface of a session machine. */
import type { Instant, Machine, Millis } from '@holdfast/primitives'
import type { SessionEnd } from '../ends.ts'
import type { BackupState } from './backups.ts'
import type { FormerSession, LockListener, SessionInput, SessionOutput } from './session-words.ts'

/** A session as its program sees it. */
export interface SessionMachine extends Machine<SessionInput, SessionOutput> {
  /** A number for the next call or lock. Numbers rise and are never used again. */
  nextNumber(): number
  /** The instant until which the program may trust the locks of this session, by its own clock. */
  readonly trustedUntil: Instant
  readonly ended: SessionEnd | undefined
  /** True when the node may grant new locks to this session. The node's last message counts. */
  readonly canGrant: boolean
  /**
   * True while the node has many calls to read. The program should then wait for the output `room` before
   * it asks for new locks.
   */
  readonly isCrowded: boolean
  /** Adds a lock that the node granted without a call of the session. */
  hold(lock: number, listener: LockListener): void
  /** Removes a lock that the node freed without a call of the session. */
  letGo(lock: number): void
  /** True when the call `save` can protect the locks of this session from the crash of its node. */
  readonly canSave: boolean
  /** Whether a second session has a backup of the lock, or waits for one. Also `held` for a lock that the node has saved. */
  backupOf(lock: number): BackupState
  /** This session, in the form that its heir uses. */
  readonly former: FormerSession
}

/**
 * Counts the calls and locks of all sessions of a program, so that a lock keeps its number in the next
 * session.
 */
export interface Numbers {
  last: number
}

/** What another session needs to continue this one. */
export interface SurvivalOptions {
  /** 16 to 64 random letters and digits. */
  readonly ticket: string
  /** How long the node keeps the locks after the connection has broken, in ms. See the call `ticket`. */
  readonly outliveMs: Millis
}

/** What connects a session with others of the same program. */
export interface SessionMachineOptions {
  /** Lets another session continue this one. Default: no other session can. */
  readonly survival?: SurvivalOptions
  readonly numbers?: Numbers
  /**
   * Wants backups of locks that it has for longer than a ping, in a second session. Needs `survival`. Default false.
   */
  readonly backups?: boolean
  /** As in `SessionPort`. */
  readonly mayBreak?: boolean
}
