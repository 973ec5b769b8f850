/**
 * Lets a second `holdfast up` ask the first to restart its dead nodes. The second writes a file into the data
 * directory, which the first watches.
 */
import { watch, writeFile } from 'node:fs/promises'
import { join } from 'node:path'

const WANTED = 'restart'

/** Asks the `holdfast up` that owns this directory to restart its dead nodes. */
export function wantRestart(data: string): Promise<void> {
  return writeFile(join(data, WANTED), new Date().toISOString())
}

/** Calls `restart` whenever another process requests it, possibly more than once per request. */
export async function onRestartWanted(data: string, restart: () => void): Promise<void> {
  try {
    for await (const { filename } of watch(data, { persistent: false })) {
      if (filename === WANTED) restart()
    }
  } catch {
    // The system may be out of file watchers. A dead node then returns only when the whole cluster restarts.
  }
}
