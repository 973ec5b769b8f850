/** The warnings of the node's thread belong to the program, which may listen for them or silence them. */
import { toCloneable } from './cloneable.ts'
import type { ToProgram } from './protocol.ts'

export function forwardWarnings(program: ToProgram): void {
  // The default listener prints.
  process.removeAllListeners('warning')
  process.on('warning', (warning) => program.notify('warning', toCloneable(warning)))
}

/** Repeats a step for which the program has had its warnings already. */
export function withoutWarnings<Result>(step: () => Result): Result {
  const { emitWarning } = process
  process.emitWarning = () => undefined
  try {
    return step()
  } finally {
    process.emitWarning = emitWarning
  }
}
