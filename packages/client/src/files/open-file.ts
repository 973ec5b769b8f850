/// <reference lib="esnext.disposable" preserve="true" />

/** The types of an open file. */
import { isError, PlainError } from '@holdfast/primitives/internal'
import type { Program } from '@holdfast/session/internal'
import type { Name } from '../base/name.ts'
import type { WaitOptions } from '../base/waiting.ts'
import type { ByteRange, FileLockMode, LockedRange } from './byte-range.ts'

/** A part of a file, and the mode in which the caller wants it. */
export interface WantedRange extends ByteRange {
  readonly mode: FileLockMode
}

/** Which part to lock, and how long to wait. */
export interface FileLockOptions extends WantedRange, WaitOptions {}

/** The range of a call that has succeeded. */
export interface FileLockGrant extends LockedRange {
  /**
   * The fencing token of a write lock; `undefined` for a read lock. It is higher than the tokens of all earlier owners of
   * these bytes, and stays good for each byte that the owner keeps.
   */
  readonly token: bigint | undefined
}

/** A range of another owner, merged with its neighbours as in that owner's `held`. */
export interface FileLockConflict extends LockedRange {
  /** The `owner` of the other open file. `undefined` for an ordinary lock without one. */
  readonly owner: string | undefined
  /** The label that the other file was opened with. */
  readonly label: string | undefined
  /** `undefined` when the node of that program has not answered in time. */
  readonly program: Program | undefined
}

/**
 * One owner of locks on a file, like an open file description of Linux. Its own locks never conflict: a later call replaces
 * what the owner has of that range. A call that is refused changes nothing.
 *
 * Calls reject with `RangeError` for a wrong offset, `TypeError` for another wrong option, `LockLostError` after a loss, and
 * `FileClosedError` after `close`.
 */
export interface OpenFile extends AsyncDisposable {
  /** The name of this owner in lists of locks and in deadlock errors. */
  readonly owner: string
  /** This owner's ranges, merged and sorted. Empty after a loss. Each read checks the session lease. */
  readonly held: readonly LockedRange[]
  /**
   * Aborts with `LockLostError` when a range is lost, before the cluster can grant it again. Close the file then, and open it
   * again. It also aborts before `close`, or an `unlock` of all that the owner has. The next grant then brings a new signal.
   */
  readonly signal: AbortSignal
  /** Waits until no other owner has a conflicting lock, as `F_OFD_SETLKW`. Rejects like `acquire` of a lockspace. */
  lock(options: FileLockOptions): Promise<FileLockGrant>
  /** Resolves with `undefined` when another owner is in the way, as `F_OFD_SETLK`. `timeoutMs` limits the wait for a node. */
  tryLock(options: FileLockOptions): Promise<FileLockGrant | undefined>
  /** Unlocks what the owner has of the range; by default all. Resolves when others can have it. */
  unlock(range?: ByteRange): Promise<void>
  /** One lock of another owner that conflicts with the range, as `F_OFD_GETLK`. `undefined` when there is none. */
  test(options: FileLockOptions): Promise<FileLockConflict | undefined>
  /**
   * Opens another file for the same owner, so that deadlock detection finds wait cycles through both files.
   * Each is closed separately. Rejects with `TypeError` for a file that this owner already has open.
   */
  openAlso(name: Name): Promise<OpenFile>
  /** Ends the waiting calls and unlocks everything. Idempotent. */
  close(): Promise<void>
}

/** The file was used after `close`, or was closed while the call waited. Open it again. */
export class FileClosedError extends PlainError {
  override readonly name = 'FileClosedError'
  readonly code = 'file-closed'

  constructor(file: string) {
    super(`${file} is closed: open it again`)
  }

  /** True for a `FileClosedError`, even when two copies of this package are loaded. */
  static is(value: unknown): value is FileClosedError {
    return isError(value) && 'code' in value && value.code === 'file-closed'
  }
}
