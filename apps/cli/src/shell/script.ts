import { Fault } from '@holdfast/lock-engine/internal/script'
import { EXIT } from '../io/exit-code.ts'
import { checkLine } from './interpret.ts'
import { readLine } from './json-line.ts'
import { LineFailure } from './line-failure.ts'
import { Unmet } from './listen.ts'
import type { Complaint, Output, Place } from './output.ts'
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
  const faulty = lines.filter((text, index) => {
    try {
      const line = readLine(text)
      if (line !== undefined) checkLine(line)
      return false
    } catch (error) {
      if (!Fault.is(error)) throw error
      output.fault(complaintOf(error, { file, line: index + 1, text }))
      return true
    }
  })
  return faulty.length === 0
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
  let place: Place = { file, line: 0, text: '' }
  // From the first line with an expected event on, the script must have a line for every event.
  let isTelling = false
  try {
    for await (const text of lines) {
      place = { file, line: place.line + 1, text }
      const line = readLine(text)
      if (line === undefined) continue
      output.step(place)
      isTelling ||= line.isTold === true
      if ((await shell.run(line, never)) === 'quit') {
        await shell.assertNotStuck()
        return EXIT.ok
      }
      if (isTelling && line.command.isOfSession) await shell.caughtUp()
    }
    await shell.answered(WITHIN_MS)
    await shell.assertNotStuck()
    if (isTelling) shell.assertAllTold()
    return EXIT.ok
  } catch (error) {
    return tellFailure(error, place, output)
  }
}

function tellFailure(error: unknown, place: Place, output: Output): number {
  if (error instanceof Unmet) {
    output.unmet({ message: error.message, place, text: place.text }, error.compared)
    return EXIT.unmet
  }
  if (!Fault.is(error)) throw error
  output.fault(complaintOf(error, place))
  return error instanceof LineFailure ? error.exitCode : EXIT.usage
}

function complaintOf({ message, word }: Fault, place: Place): Complaint {
  return { message, place, text: place.text, ...(word === undefined ? {} : { word }) }
}
