import { isError, PlainError } from '@holdfast/primitives/internal'

/** Why a channel could not be opened. */
export type TransportErrorCode =
  | 'listen-failed'
  | 'unreachable'
  | 'handshake-timeout'
  | 'wrong-cluster'
  | 'wrong-peer'
  | 'refused'
  | 'closed'

/** A channel could not be opened. `code` gives the reason, and `address` the endpoint. */
export class TransportError extends PlainError {
  override readonly name = 'TransportError'
  readonly code: TransportErrorCode
  readonly address: string

  constructor(code: TransportErrorCode, address: string, detail: string, options?: ErrorOptions) {
    super(`${address}: ${detail}`, options)
    this.code = code
    this.address = address
  }

  /** True for a `TransportError`, even when two copies of this package are loaded. */
  static is(value: unknown): value is TransportError {
    return isError(value) && value.name === 'TransportError' && 'code' in value
  }
}
