import { Fault } from '@holdfast/lock-engine/internal/script'
import { EXIT } from '../io/exit-code.ts'
import { checkLine } from './interpret.ts'
import { readLine } from './json-line.ts'
import { LineFailure } from './line-failure.ts'
import { Unmet } from './listen.ts'
import type { Diagnostic, Output, SourceLocation } from './output.ts'
import type { Shell } from './shell.ts'

export interface ScriptOptions {
  readonly shell: Shell
  readonly output: Output
  /** The name of the script in error messages. */
  readonly file: string
}

/** Validates a script before its first line runs, and reports all errors. */
export function checkScript(lines: readonly string[], options: ScriptOptions): boolean {
  const { output, file } = options
  const invalid = lines.filter((text, index) => {
    try {
      const line = readLine(text)
      if (line !== undefined) checkLine(line)
      return false
    } catch (error) {
      if (!Fault.is(error)) throw error
      output.fault(diagnosticOf(error, { file, line: index + 1, text }))
      return true
    }
  })
  return invalid.length === 0
}

/** Timeout for outstanding replies at the end of a script, in ms. */
const WITHIN_MS = 10_000

/**
 * Runs lines until one fails or they end. Then it waits for the remaining answers. Resolves with the exit code.
 */
export async function runScript(
  lines: AsyncIterable<string> | Iterable<string>,
  { shell, output, file }: ScriptOptions,
): Promise<number> {
  const never = new AbortController().signal
  let place: SourceLocation = { file, line: 0, text: '' }
  // From the first line with an expected event on, the script must have a line for every event.
  let isExhaustive = false
  try {
    for await (const text of lines) {
      place = { file, line: place.line + 1, text }
      const line = readLine(text)
      if (line === undefined) continue
      output.step(place)
      isExhaustive ||= line.isTold === true
      if ((await shell.run(line, never)) === 'quit') {
        await shell.assertNotStuck()
        return EXIT.ok
      }
      if (isExhaustive && line.command.isOfSession) await shell.caughtUp()
    }
    await shell.answered(WITHIN_MS)
    await shell.assertNotStuck()
    if (isExhaustive) shell.assertNoUnexpectedEvents()
    return EXIT.ok
  } catch (error) {
    return reportFailure(error, place, output)
  }
}

function reportFailure(error: unknown, place: SourceLocation, output: Output): number {
  if (error instanceof Unmet) {
    output.unmet({ message: error.message, place, text: place.text }, error.compared)
    return EXIT.unmet
  }
  if (!Fault.is(error)) throw error
  output.fault(diagnosticOf(error, place))
  return error instanceof LineFailure ? error.exitCode : EXIT.usage
}

function diagnosticOf({ message, word }: Fault, place: SourceLocation): Diagnostic {
  return { message, place, text: place.text, ...(word === undefined ? {} : { word }) }
}
