import { PlainError } from '@holdfast/primitives/internal'

/** An error in a script line. The message says what is wrong, and what is expected. */
export class Fault extends PlainError {
  override readonly name = 'Fault'
  /** The offending token; `undefined` if the error concerns the whole line. */
  readonly word: SourceToken | undefined

  constructor(sentence: string, options: FaultOptions = {}) {
    super(sentence, options)
    this.word = options.word
  }

  /** True for a `Fault` of this instance of the package. */
  static is(value: unknown): value is Fault {
    // `instanceof` would call this method again.
    return Object.prototype.isPrototypeOf.call(Fault.prototype, Object(value))
  }
}

/** The offending token, and the error's cause. */
export interface FaultOptions extends ErrorOptions {
  readonly word?: SourceToken | undefined
}

export interface SourceToken {
  readonly text: string
  /** The token's offset in the line, in characters from 0. Absent in JSON. */
  readonly at?: number
}

/** The line, with carets under the offending token. */
export function pointAt(line: string, { text, at }: SourceToken): string | undefined {
  if (at === undefined) return undefined
  return `  ${line}\n  ${' '.repeat(at)}${'^'.repeat(Math.max(1, text.length))}`
}
