import { appendFile, mkdir, writeFile } from 'node:fs/promises'
import { homedir } from 'node:os'
import { dirname, join } from 'node:path'
import { readTextFile } from '@holdfast/driver/internal'

/** How many lines the next shell gets. */
export const HISTORY_MAX = 1_000

/** The lines of earlier shells, in a file that only its user can read. */
export interface History {
  /** The newest line comes first, because readline needs that order. */
  load(): Promise<string[]>
  add(line: string): Promise<void>
}

/** The history file, under `XDG_STATE_HOME` or `~/.local/state`. */
export function historyPath(environment: Readonly<Record<string, string | undefined>>): string {
  const state = environment['XDG_STATE_HOME'] ?? ''
  return join(
    state === '' ? join(homedir(), '.local', 'state') : state,
    'holdfast',
    'shell-history',
  )
}

/** A shell also works without a history, so errors of the file are ignored. */
export function createHistory(path: string): History {
  return {
    async load() {
      const text = await readTextFile(path).catch(() => '')
      const lines = text.split('\n').filter((line) => line !== '')
      const newest = lines.slice(-HISTORY_MAX)
      if (lines.length > 2 * HISTORY_MAX) await write(path, `${newest.join('\n')}\n`)
      return newest.toReversed()
    },
    async add(line) {
      try {
        await mkdir(dirname(path), { recursive: true, mode: 0o700 })
        await appendFile(path, `${line}\n`, { mode: 0o600 })
      } catch {
        // The user could do nothing about this error.
      }
    },
  }
}

async function write(path: string, text: string): Promise<void> {
  await writeFile(path, text, { mode: 0o600 }).catch(() => undefined)
}
