/**
 * Lets a second `holdfast up` ask the first one to start its dead nodes again. The second command writes a file into the
 * data folder, and the first command watches that folder.
 */
import { watch, writeFile } from 'node:fs/promises'
import { join } from 'node:path'

const WANTED = 'restart'

/** Asks the `holdfast up` that uses this folder to start its dead nodes. */
export function wantRestart(data: string): Promise<void> {
  return writeFile(join(data, WANTED), new Date().toISOString())
}

/** Calls `restart` whenever another process wants it. May call it more than once for one wish. */
export async function onRestartWanted(data: string, restart: () => void): Promise<void> {
  try {
    for await (const { filename } of watch(data, { persistent: false })) {
      if (filename === WANTED) restart()
    }
  } catch {
    // A system may have no watcher left. Then a dead node comes back with the whole cluster.
  }
}
