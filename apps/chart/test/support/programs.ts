import { execFile, spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { beforeEach, onTestFinished } from 'vitest'

export const CHECKOUT = join(import.meta.dirname, '../../../..')
export const DEPLOY = join(CHECKOUT, 'apps/docs/examples/deploy')

const isInstalled = (program: string) =>
  spawnSync('sh', ['-c', `command -v ${program}`]).status === 0

/** Skips the tests of a file or suite, and says why, unless this machine can run them. Returns whether it can. */
export function needs(programs: readonly string[], { root = false } = {}) {
  const missing = programs.filter((program) => !isInstalled(program))
  if (root && process.getuid?.() !== 0) missing.push('root')
  beforeEach(({ skip }) => skip(missing.length > 0, `needs ${missing.join(', ')}`))
  return missing.length === 0
}

export const words = (line: string) => line.trim().split(/\s+/)

/** Resolves with the standard output. A line is split at its spaces. */
export async function run(
  line: string | readonly string[],
  { input = '', env = process.env } = {},
) {
  const [program, ...args] = typeof line === 'string' ? words(line) : line
  const running = promisify(execFile)(program, args, { env, maxBuffer: 2 ** 26 })
  running.child.stdin.on('error', () => undefined).end(input)
  return (await running).stdout
}

export function folderOfTest(): string {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-chart-'))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  return folder
}
