import { isError, PlainError } from '@holdfast/primitives/internal'

/** Why a record cannot be used. `StoreError` explains each code. */
export type StoreErrorCode =
  'locked' | 'lock-failed' | 'read-failed' | 'write-failed' | 'damaged' | 'closed'

export interface StoreErrorOptions extends ErrorOptions {
  readonly code: StoreErrorCode
  readonly directory: string
}

/**
 * The durable record cannot be used. `code` gives the reason:
 *
 * - `locked`: another process holds the directory.
 * - `lock-failed`, `read-failed`, `write-failed`: a system call failed; see `cause`. `read-failed` also
 *   covers a record of a newer release.
 * - `damaged`: the record is corrupt, so it must not be overwritten.
 * - `closed`: the store was closed.
 */
export class StoreError extends PlainError {
  override readonly name = 'StoreError'
  readonly code: StoreErrorCode
  readonly directory: string

  constructor(detail: string, options: StoreErrorOptions) {
    super(`${options.directory}: ${detail}`, options)
    this.code = options.code
    this.directory = options.directory
  }

  /** True for a `StoreError`, even when two copies of this package are loaded. */
  static is(value: unknown): value is StoreError {
    return isError(value) && value.name === 'StoreError' && 'code' in value
  }
}
