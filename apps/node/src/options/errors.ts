import { isError, PlainError } from '@holdfast/primitives/internal'

/** The reason why a node could not start or go on. */
export type NodeErrorCode =
  /** The options are wrong. The message lists the mistakes. */
  | 'bad-options'
  /** Another process uses the data folder, or the folder cannot be read or written. Or the store is set up wrongly. */
  | 'store-unusable'
  /** The node cannot listen on its address. */
  | 'listen-failed'
  /** The node has stopped for good. The message has the reason. */
  | 'stopped'

/** A node could not start, or was used after its end. */
export class NodeError extends PlainError {
  override readonly name = 'NodeError'
  readonly code: NodeErrorCode

  constructor(detail: string, options: ErrorOptions & { readonly code: NodeErrorCode }) {
    super(detail, options)
    this.code = options.code
  }

  /** True for a `NodeError`, even when two copies of this package are loaded. */
  static is(value: unknown): value is NodeError {
    return isError(value) && value.name === 'NodeError' && 'code' in value
  }
}

export { messageOf } from '@holdfast/primitives/internal'
