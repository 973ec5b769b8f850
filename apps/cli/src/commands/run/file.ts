/** Paths as names of locks. A name is text, so two ways to write one path are two locks, except with `--file`. */
import { closeSync, constants, existsSync, openSync, realpathSync } from 'node:fs'
import { visible } from '@holdfast/session'
import { EXIT, ExitError, usageError } from '../../io/exit-code.ts'

/** The path without links. A missing file is created, as by `flock`, so that a link to it has the same real path. */
export function realPathOf(path: string): string {
  if (path.includes('\ufffd')) {
    throw usageError(`the path "${visible(path)}" is no UTF-8: lock the file through a link`)
  }
  try {
    if (!existsSync(path)) closeSync(openSync(path, constants.O_RDONLY | constants.O_CREAT))
    // The other `realpathSync` drops `link/..` before it follows the link.
    return realpathSync.native(path)
  } catch (cause) {
    const sentence = `the file to lock cannot be opened: ${visible((cause as Error).message)}`
    throw new ExitError(sentence, { exitCode: EXIT.noFile, cause })
  }
}

/**
 * A warning when the name looks like a path. Cron sends a mail for each line. So a path without detours, which
 * all callers probably write alike, gets its warning only when a person watches.
 */
export function pathWarning(name: string, isWatched: boolean): string | undefined {
  const hasDetour = /(^|\/)\.\.?(\/|$)|^(?=\/).*\/\/|^\/.+\/$/s.test(name)
  const isPath = name.startsWith('/') || (/[./]/.test(name) && existsSync(name))
  if (!hasDetour && !(isWatched && isPath)) return undefined
  return `"${visible(name)}" is taken as a name, so another path to that file is another lock: --file locks its real path`
}
