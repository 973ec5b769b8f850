import { createInterface } from 'node:readline'
import { Readable } from 'node:stream'
import { readTextStream } from '@holdfast/driver'
import type { Access } from '../access/access.ts'
import { EXIT } from '../io/exit-code.ts'
import { readGivenFile } from '../io/given-file.ts'
import { paintFor } from '../io/terminal.ts'
import { createHistory, historyPath } from '../shell/history.ts'
import { runInteractive } from '../shell/interactive.ts'
import { createJsonOutput } from '../shell/json-output.ts'
import type { Output } from '../shell/output.ts'
import { checkScript, runScript, type ScriptOptions } from '../shell/script.ts'
import { Shell } from '../shell/shell.ts'
import { createTextOutput } from '../shell/text-output.ts'

export interface ShellRequest {
  readonly access: Access
  /** The file of a script. `undefined`: the shell reads standard input. */
  readonly file: string | undefined
  readonly space: string
  readonly json: boolean
}

/** Runs a script or a dialogue. Resolves with the exit code. */
export async function shell(request: ShellRequest): Promise<number> {
  if (request.file === undefined && process.stdin.isTTY && !request.json) {
    return dialogue(request)
  }
  const { access, space, json, file } = request
  const output = json ? createJsonOutput(print) : textOutput(print, tell)
  const options: ScriptOptions = {
    shell: new Shell({ access, space, output }),
    output,
    file: file ?? 'standard input',
  }
  try {
    if (file === undefined) {
      const input = Readable.from(readTextStream(process.stdin))
      const typed = createInterface({ input, crlfDelay: Number.POSITIVE_INFINITY })
      // Both report an error when standard input is destroyed, below.
      input.on('error', () => undefined)
      typed.on('error', () => undefined)
      return await runScript(typed, options)
    }
    const lines = (await readGivenFile('the script', file)).split('\n')
    return checkScript(lines, options) ? await runScript(lines, options) : EXIT.usage
  } finally {
    options.shell.close()
    // The writer of the script may keep the pipe open, although the script has ended.
    process.stdin.destroy()
  }
}

async function dialogue({ access, space }: ShellRequest): Promise<number> {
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
  const { paint } = paintFor(process.stdout, process.env)
  return createTextOutput({ paint, print: write, tell: complain })
}

function print(text: string): void {
  process.stdout.write(`${text}\n`)
}

function tell(text: string): void {
  process.stderr.write(`${text}\n`)
}
