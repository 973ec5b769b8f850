import { createInterface } from 'node:readline/promises'
import type { Readable, Writable } from 'node:stream'
import { EXIT, ExitError, usageError } from './exit-code.ts'

/** Asks the operator for a confirmation. Throws `ExitError` when the answer is no, or when there is no terminal. */
export async function confirm(
  input: Readable & { readonly isTTY?: boolean } = process.stdin,
  output: Writable = process.stderr,
): Promise<void> {
  if (!input.isTTY) {
    throw usageError('there is no terminal for the question: add --yes to confirm')
  }
  const reader = createInterface({ input, output })
  try {
    // Ctrl-C and Ctrl-D reject the question.
    const answer = await reader.question('Type yes to go on: ').catch(() => 'no')
    if (answer.trim() !== 'yes')
      throw new ExitError('nothing was changed', { exitCode: EXIT.failed })
  } finally {
    reader.close()
  }
}
