import { PlainError } from '@holdfast/primitives/internal'

/** A line that cannot be carried out. The message says what is wrong and what would be right. */
export class Fault extends PlainError {
  override readonly name = 'Fault'
  /** The wrong word of the line. `undefined` when the whole line is wrong. */
  readonly word: FaultyWord | undefined

  constructor(sentence: string, options: FaultOptions = {}) {
    super(sentence, options)
    this.word = options.word
  }

  /** True for a `Fault` of this instance of the package. */
  static is(value: unknown): value is Fault {
    return value instanceof Fault
  }
}

/** The wrong word, and the error that caused this one. */
export interface FaultOptions extends ErrorOptions {
  readonly word?: FaultyWord | undefined
}

export interface FaultyWord {
  readonly text: string
  /** The place of the word in the line, in characters from 0. Absent in JSON. */
  readonly at?: number
}

/** The line with a mark under the wrong word. */
export function pointAt(line: string, { text, at }: FaultyWord): string | undefined {
  if (at === undefined) return undefined
  return `  ${line}\n  ${' '.repeat(at)}${'^'.repeat(Math.max(1, text.length))}`
}
