import { once } from 'node:events'
import { createInterface } from 'node:readline/promises'
import type { Readable, Writable } from 'node:stream'
import { readWord } from '@holdfast/primitives/internal'
import { EXIT, ExitError, usageError } from './exit-code.ts'
import type { Terminal } from './terminal.ts'

const PROMPT = 'Type yes to continue'

/** Asks the operator for a confirmation. Throws `ExitError` when the answer is no, or when there is no terminal. */
export async function confirm(
  terminal: Pick<Terminal, 'json' | 'tell'>,
  input: Readable & { readonly isTTY?: boolean } = process.stdin,
  output: Writable = process.stderr,
): Promise<void> {
  if (!input.isTTY) {
    throw usageError('there is no terminal for the question: add --yes to confirm')
  }
  // With `--json` the reader gets no output, because it would write its prompt and the typed keys there.
  const reader = createInterface(terminal.json ? { input } : { input, output })
  if (terminal.json) terminal.tell(PROMPT, { event: 'prompt' })
  try {
    // Ctrl-C and Ctrl-D close the reader, and may reject the question.
    const closed = once(reader, 'close').then(() => 'no')
    const answer = await Promise.race([reader.question(`${PROMPT}: `), closed]).catch(() => 'no')
    if (readWord(answer) !== 'yes')
      throw new ExitError('nothing was changed', { exitCode: EXIT.failed })
  } finally {
    reader.close()
  }
}
