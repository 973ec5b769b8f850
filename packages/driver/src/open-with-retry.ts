import { type FileHandle, open } from 'node:fs/promises'
import { delay } from '@holdfast/transport/timers'

const PAUSE_MS = 50

/**
 * Opens a file. Only its user can read a new one. When the process or the machine has too many open files, the
 * call waits until some are closed. That is safe, because nothing has been written yet. The signal ends the
 * wait.
 */
export async function openWithRetry(
  path: string,
  flags: string | number,
  signal: AbortSignal,
): Promise<FileHandle> {
  for (;;) {
    try {
      return await open(path, flags, 0o600)
    } catch (error) {
      const { code } = error as NodeJS.ErrnoException
      if (code !== 'EMFILE' && code !== 'ENFILE') throw error
    }
    await delay(PAUSE_MS, undefined, { signal })
  }
}
