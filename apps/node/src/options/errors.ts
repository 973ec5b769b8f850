import { isError, PlainError } from '@holdfast/primitives/internal'

/** Why a node could not start or continue. */
export type NodeErrorCode =
  /** The options are invalid. The message lists the errors. */
  | 'bad-options'
  /** The data directory is in use, unreadable or unwritable, or the store is misconfigured. */
  | 'store-unusable'
  /** The node cannot listen on its address. */
  | 'listen-failed'
  /** The node has stopped for good. The message has the reason. */
  | 'stopped'

/** A node could not start, or was used after it stopped. */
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

/** For a node on the program's event loop, where nothing keeps the locks of a blocked program. */
export function assertNoBlockLimit(mayBlockMs: unknown = 0): void {
  if (mayBlockMs === 0) return
  const sentence = 'mayBlockMs: needs `embed` with its thread; leave it out'
  throw new NodeError(sentence, { code: 'bad-options' })
}
