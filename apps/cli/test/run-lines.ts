import pc from 'picocolors'
import type { Access } from '../src/access.ts'
import { EXIT } from '../src/exit-code.ts'
import { checkScript, runScript } from '../src/shell/script.ts'
import { Shell } from '../src/shell/shell.ts'
import { createTextOutput } from '../src/shell/text-output.ts'

export interface Ran {
  readonly code: number
  readonly complaints: string
}

export interface RunOptions {
  readonly file?: string
  /** The script waits for this function before each line. */
  readonly onLine?: (line: string) => Promise<void>
}

let spaces = 0

/** Runs a script in this process, as to start one takes longer than most scripts do; in a lockspace of its own. */
export async function runLines(
  access: Access,
  lines: readonly string[],
  { file = 'script', onLine }: RunOptions = {},
): Promise<Ran> {
  spaces += 1
  const complaints: string[] = []
  const output = createTextOutput({
    paint: pc.createColors(false),
    print: () => undefined,
    tell: (text) => complaints.push(text),
  })
  const shell = new Shell({ access, space: `lines-${spaces}`, output })
  const options = { shell, output, file }
  async function* paced(): AsyncIterable<string> {
    for (const line of lines) {
      await onLine?.(line)
      yield line
    }
  }
  const code = checkScript(lines, options) ? await runScript(paced(), options) : EXIT.usage
  shell.close()
  return { code, complaints: complaints.join('\n') }
}
