import type { Epoch } from '@holdfast/primitives'
import type { LockMode } from '../lock-mode.ts'
import type { EngineEvent, LockCall } from '../messages.ts'

/** The services that lockspaces need. */
export interface SpacesPort {
  /**
   * Makes a call of the engine's own session. The completion comes to `onInternalEvent`, but never in the middle
   * of a step of the tables, because it leads to further calls.
   */
  call(call: LockCall): void
  /** Sends an event to a session, if the session still exists. */
  event(session: number, event: EngineEvent): void
  /** The locks of a session in a lockspace, without those that are being unlocked. `undefined` stands for another lock. */
  locksOf(session: number, space: string): Iterable<SpaceLock | undefined>
  /** The granted mode of a lock; `undefined` when it has none. */
  modeOf(session: number, lock: number): LockMode | undefined
  /** Makes sure that the session is granted nothing more on this lock. `discard` follows. */
  doom(session: number, lock: number): void
  /**
   * Frees one of these locks, as the end of its session would. A persistent lock leaves no orphan. Its pending
   * call ends `lost`, after `tell` has reported the loss. Does nothing when the session does not have the lock any more.
   */
  discard(session: number, lock: number, tell: () => void): void
}

export interface SpaceLock {
  readonly lock: number
  /** True when a request or a conversion of the lock has not ended. */
  readonly isPending?: boolean
  /** How many resources are above the lock's own: 0 for a root. */
  readonly level: number
}

/** The fields of a view that `recovery` events report. */
export interface SpaceView {
  readonly epoch: Epoch
  readonly members: readonly number[]
  /** Ids of the members that were lost without leaving in an orderly way. */
  readonly lost: readonly number[]
}
