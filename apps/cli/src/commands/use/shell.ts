/** `holdfast shell`: runs lock commands interactively, or from a script file or standard input. */
import { createInterface } from 'node:readline'
import { Readable } from 'node:stream'
import { readTextStream } from '@holdfast/driver/internal'
import { visibleJson } from '@holdfast/primitives/internal'
import type { Access } from '../../access/access.ts'
import { EXIT, usageError } from '../../io/exit-code.ts'
import { readGivenFile } from '../../io/file-argument.ts'
import { paintFor, safeOutput } from '../../io/terminal.ts'
import { createHistory, historyPath } from '../../shell/history.ts'
import { runInteractive } from '../../shell/interactive.ts'
import { createJsonOutput } from '../../shell/json-output.ts'
import type { Output } from '../../shell/output.ts'
import { checkScript, runScript, type ScriptOptions } from '../../shell/script.ts'
import { Shell } from '../../shell/shell.ts'
import { createTextOutput } from '../../shell/text-output.ts'

export interface ShellRequest {
  readonly access: Access
  /** The file of a script. `undefined`: the shell reads standard input. */
  readonly file: string | undefined
  readonly space: string
  readonly json: boolean
}

const SCRIPT_BYTES_MAX = 16 * 2 ** 20
/** A program may feed standard input for as long as it likes, so there the limit is that of a line. */
const LINE_LENGTH_MAX = 1_000_000

export function isInteractive({ file, json }: Pick<ShellRequest, 'file' | 'json'>): boolean {
  return file === undefined && process.stdin.isTTY && !json
}

/** Runs a script or an interactive shell. Resolves with the exit code. */
export async function shell(request: ShellRequest): Promise<number> {
  if (isInteractive(request)) return interactiveShell(request)
  const { access, space, json, file } = request
  const output = json
    ? createJsonOutput((line) => print(visibleJson(line)))
    : textOutput(print, printError)
  const options: ScriptOptions = {
    shell: new Shell({ access, space, output }),
    output,
    file: file ?? 'standard input',
  }
  try {
    if (file === undefined) {
      const input = Readable.from(withShortLines(readTextStream(process.stdin)))
      const typed = createInterface({ input, crlfDelay: Number.POSITIVE_INFINITY })
      // Both report an error when standard input is destroyed, below.
      input.on('error', () => undefined)
      typed.on('error', () => undefined)
      return await runScript(typed, options)
    }
    const lines = (await readGivenFile('the script', file, SCRIPT_BYTES_MAX)).split('\n')
    return checkScript(lines, options) ? await runScript(lines, options) : EXIT.usage
  } finally {
    options.shell.close()
    // The writer of the script may keep the pipe open, although the script has ended.
    process.stdin.destroy()
  }
}

async function* withShortLines(chunks: AsyncIterable<string>): AsyncGenerator<string> {
  let length = 0
  for await (const chunk of chunks) {
    if (chunk.includes('\0'))
      throw usageError('standard input is no text in UTF-8: save it as UTF-8')
    const lastBreak = Math.max(chunk.lastIndexOf('\n'), chunk.lastIndexOf('\r'))
    length = lastBreak < 0 ? length + chunk.length : chunk.length - lastBreak - 1
    if (length > LINE_LENGTH_MAX) {
      throw usageError(
        `standard input has a line of over ${LINE_LENGTH_MAX} characters: shorten it`,
      )
    }
    yield chunk
  }
}

async function interactiveShell({ access, space }: ShellRequest): Promise<number> {
  await runInteractive({
    input: process.stdin,
    screen: process.stdout,
    paint: paintFor(process.stdout, process.env).paint,
    history: createHistory(historyPath(process.env)),
    start: (write) => {
      const output = textOutput(write, write)
      return { output, shell: new Shell({ access, space, output }) }
    },
  })
  return EXIT.ok
}

function textOutput(write: (text: string) => void, complain: (text: string) => void): Output {
  const { paint, isLive } = paintFor(process.stdout, process.env)
  return createTextOutput({
    paint,
    print: (text) => write(safeOutput(text, isLive)),
    tell: (text) => complain(safeOutput(text, isLive)),
  })
}

function print(text: string): void {
  process.stdout.write(`${text}\n`)
}

function printError(text: string): void {
  process.stderr.write(`${text}\n`)
}
