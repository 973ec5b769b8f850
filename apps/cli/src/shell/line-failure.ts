import { Fault, type FaultOptions } from '@holdfast/lock-engine/internal/script'

/** The line is correct, but the shell cannot carry it out now. */
export class LineFailure extends Fault {
  /** The exit code of a script that ends with this error. */
  readonly exitCode: number

  constructor(sentence: string, options: FaultOptions & { readonly exitCode: number }) {
    super(sentence, options)
    this.exitCode = options.exitCode
  }
}
