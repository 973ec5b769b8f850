/** The options of calls that ask for a lock. */
import type { LockMode, LockRange } from '@holdfast/session/internal'
import type { Name, RangeLike } from '../base/name.ts'
import type { Flags } from './granted-lock-options.ts'
import type { Lock } from './lock.ts'
import type { Completion, LockHandle } from './lock-handle.ts'

/** The options that `acquire` and `enqueue` have in common. */
interface CommonOptions {
  /** The part of the resource. Default: the whole resource. */
  readonly range?: RangeLike
  /** A granted lock. The new lock is on a resource below that lock's resource, in the same lockspace. */
  readonly parent?: Lock | LockHandle
  /**
   * The party that has the lock, such as a transaction or a group, 1 to 64 characters. Locks of one owner do
   * not conflict with each other, and the deadlock search takes them as one.
   */
  readonly owner?: string
}

/** Which lock to ask for, and how long to wait. */
export interface AcquireOptions extends CommonOptions {
  /** The mode. Default `EX`. */
  readonly mode?: LockMode
  /** Ends the wait: the call rejects with the signal's reason. */
  readonly signal?: AbortSignal
  /**
   * How long the call may wait, in ms. Then it rejects with `LockTimeoutError`. While no node can grant, that comes
   * up to 250 ms later. Finding the reason may take 250 ms more. With `noQueue` the
   * call waits only while the cluster cannot tell whether the lock is busy.
   * With 0 or less it makes one attempt, which may take a second.
   */
  readonly timeoutMs?: number
  /**
   * How long the program may hold the lock, in ms from the grant. Then the lock is lost: its signal aborts with
   * `LockLostError`, and the client releases it. Does not go with `persistent`. Default: no limit.
   */
  readonly maxHoldMs?: number
  /** What the lock is for, in 1 to 64 characters. Operators see it in lists, and so do programs that wait for the lock. */
  readonly label?: string
  /** Gets the value block with the grant, as `lock.value`. Default false. */
  readonly useValue?: boolean
  /**
   * Rejects with `LockDeniedError` instead of waiting. The error names the holder, which costs a query and up to
   * 250 ms; `tryAcquire` only checks that the members answer. Default false.
   */
  readonly noQueue?: boolean
  /** Waits only for conflicting locks, and not for earlier requests. Default false. */
  readonly anyOrder?: boolean
  /**
   * Keeps the lock in this program after its unlock, until another program wants it. The next `acquire` then
   * costs no message, and each use has its own fencing token. Default false.
   *
   * A program keeps at most 1,000 locks. For a further one it gives back the one that it has kept longest. Goes
   * with `mode` (not CW), `label`, `signal`, `timeoutMs`, `maxHoldMs`, `noQueue` and `noDeadlockWait`.
   */
  readonly keep?: boolean
  /** Allows `onBlocking` callbacks. Without them a contended lock costs one message less. Default true. */
  readonly notify?: boolean
  /** In a deadlock the call with the lowest priority fails, 0 to 255. Default 128. */
  readonly priority?: number
  /**
   * Keeps the lock as an orphan when the session ends, even if all nodes crash. Each call on it then waits for
   * the store or the voters' disks. Default false.
   */
  readonly persistent?: boolean
  /** Hides this wait from the deadlock search. Default false. */
  readonly noDeadlockWait?: boolean
  /** Hides this lock from the deadlock search, as if it blocked no call. Default false. */
  readonly noDeadlockBlock?: boolean
}

/**
 * The options for taking over an orphan, which keeps its range and its priority. `signal` and `timeoutMs` end the call
 * also while its node does not answer. The lock is then an orphan again, although it may have a new token.
 */
export interface AcquireOrphanOptions
  extends Omit<CommonOptions, 'range'>,
    Pick<AcquireOptions, 'mode' | 'useValue' | 'notify' | 'signal' | 'timeoutMs'> {
  /**
   * Leaves an orphan again when the session ends. Default true, because the work is still unfinished then.
   * With false, the end of the session frees the lock, even if the program has not received the grant.
   */
  readonly persistent?: boolean
}

interface HandleOptions extends CommonOptions {
  readonly name: Name
  readonly mode: LockMode
  /**
   * Receives the completion of each call on this lock, in order with each other and with later blocking
   * notices. Never runs synchronously within a call.
   */
  readonly onCompletion?: (completion: Completion) => unknown
  /** Gets the mode that another session waits for because of this lock, and its range if it has one. */
  readonly onBlocking?: (wanted: LockMode, range?: LockRange) => unknown
}

/** All flags of a request. `notify` defaults to true when there is an `onBlocking`. */
export interface EnqueueOptions extends HandleOptions, Omit<Flags<'request'>, 'keep'> {}
/** All flags of an adoption. The orphan keeps its range, owner and priority. It stays persistent only with `persistent`. */
export interface AdoptOptions extends Omit<HandleOptions, 'range'>, Flags<'adopt'> {}
