import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, mkdirSync, openSync } from 'node:fs'
import { dirname } from 'node:path'

interface CommandOptions {
  readonly cwd: string
  readonly log: string
  readonly signal: AbortSignal
}

/** Runs a shell line, and leaves no process of its group behind. Resolves with null if it was killed. */
export async function runCommand(
  line: string,
  { cwd, log, signal }: CommandOptions,
): Promise<number | null> {
  mkdirSync(dirname(log), { recursive: true })
  const output = openSync(log, 'w')
  const child = spawn('sh', ['-c', line], {
    cwd,
    detached: true,
    stdio: ['ignore', output, output],
  })
  closeSync(output)
  const killGroup = (): void => {
    try {
      process.kill(-Number(child.pid), 'SIGKILL')
    } catch {
      // The group is empty.
    }
  }
  signal.addEventListener('abort', killGroup)
  const [code] = await once(child, 'exit')
  signal.removeEventListener('abort', killGroup)
  killGroup()
  return code
}
