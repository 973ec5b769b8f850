import type { LockMode, LockOptions } from './arguments.ts'

/** The interface of `navigator.locks` in browsers and Node.js. */
export interface LockManager {
  /**
   * Runs the callback under the lock. Resolves with its result when others can have the lock again.
   *
   * Rejects with the error of the callback, or with the signal's reason. A stolen lock gives an `AbortError`,
   * and a lost one a `LockLostError`. `SessionClosedError` or `ConnectError` mean that no node can be reached.
   */
  request<Result>(name: string, callback: (lock: Lock) => Result): Promise<Awaited<Result>>
  /** The same, with options. The callback always gets a lock. */
  request<Result>(
    name: string,
    options: LockOptions & { readonly ifAvailable?: false },
    callback: (lock: Lock) => Result,
  ): Promise<Awaited<Result>>
  /** With `ifAvailable` the callback gets `null` when the lock is busy. */
  request<Result>(
    name: string,
    options: LockOptions,
    callback: (lock: Lock | null) => Result,
  ): Promise<Awaited<Result>>
  /**
   * All locks and requests of the cluster. Locks of this program come first. During a membership change, or
   * while the list is partial, the call retries for about 10 s, and then rejects with `CallRefusedError`.
   */
  query(): Promise<LockManagerSnapshot>
}

/** A granted lock, as in browsers, with a signal and a fencing token. */
export interface Lock {
  readonly name: string
  readonly mode: LockMode
  /**
   * Aborts before the lock can pass on: when it is lost or stolen, and when the callback has ended. Each read
   * checks the session lease.
   */
  readonly signal: AbortSignal
  /** The fencing token, which rises from grant to grant. `undefined` for a shared lock. */
  readonly token: bigint | undefined
}

/** The answer of `query`: the locks that are held, and the requests that wait. */
export interface LockManagerSnapshot {
  held: LockInfo[]
  pending: LockInfo[]
}

/** A lock in the answer of `query`. */
export interface LockInfo {
  /**
   * The name that was given to `request`. For a name of another program with more than 1 MiB, only
   * `-sha256:` and the digits are known.
   */
  name: string
  mode: LockMode
  /** The session, as in `holdfast sessions`. */
  clientId: string
}
