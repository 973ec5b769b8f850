import pc from 'picocolors'
import type { Access } from '../../src/access/access.ts'
import { EXIT } from '../../src/io/exit-code.ts'
import { checkScript, runScript } from '../../src/shell/script.ts'
import { Shell } from '../../src/shell/shell.ts'
import type { ShellState } from '../../src/shell/shell-state.ts'
import { createTextOutput } from '../../src/shell/text-output.ts'

export interface Ran {
  readonly code: number
  readonly complaints: string
}

export interface RunOptions {
  readonly file?: string
  readonly space?: string | undefined
  /** Yields the lines that the shell runs in place of this line. */
  readonly direct?: (line: string, world: ShellState) => AsyncIterable<string>
}

let spaces = 0

/** Runs a script in this process, as to start one takes longer than most scripts do; in a lockspace of its own. */
export async function runLines(
  access: Access,
  lines: readonly string[],
  { file = 'script', space, direct }: RunOptions = {},
): Promise<Ran> {
  spaces += 1
  const complaints: string[] = []
  const output = createTextOutput({
    paint: pc.createColors(false),
    print: () => undefined,
    tell: (text) => complaints.push(text),
  })
  const shell = new Shell({ access, space: space ?? `lines-${spaces}`, output })
  const options = { shell, output, file }
  async function* paced(): AsyncIterable<string> {
    for (const line of lines) yield* direct?.(line, shell.world) ?? [line]
  }
  const code = checkScript(lines, options) ? await runScript(paced(), options) : EXIT.usage
  shell.close()
  return { code, complaints: complaints.join('\n') }
}
