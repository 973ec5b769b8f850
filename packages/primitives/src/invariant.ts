import { PlainError } from './plain-error.ts'

/**
 * A broken invariant: a bug in this program. No code catches this error. The process stops, and its peers
 * recover.
 */
export class InvariantViolation extends PlainError {
  override readonly name = 'InvariantViolation'
  readonly code = 'invariant-violation'
}

/**
 * Stops the program when `condition` is false. Use it only for errors of the program itself. No bytes from a
 * user, a peer or a disk may ever cause it.
 */
export function invariant(condition: boolean, sentence: string): asserts condition {
  if (!condition) throw new InvariantViolation(sentence)
}

/** Ends an exhaustive `switch`. The code does not compile while a variant is missing. */
export function unreachable(value: never): never {
  throw new InvariantViolation(`a variant was not handled: ${JSON.stringify(value)}`)
}
