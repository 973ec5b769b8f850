/** Paths as names of locks. A name is text, so two ways to write one path are two locks, except with `--file` and `--fcntl`. */
import { closeSync, constants, existsSync, openSync, realpathSync } from 'node:fs'
import { fileIdentity } from '@holdfast/client/files'
import { visible } from '@holdfast/session/internal'
import { EXIT, ExitError, usageError } from '../../../io/exit-code.ts'

/** The path without links. A missing file is created, as by `flock`, so that a link to it has the same real path. */
export function realPathOf(path: string): string {
  // The other `realpathSync` drops `link/..` before it follows the link.
  return withFile(path, () => realpathSync.native(path))
}

/** A file that stays open, so that no new file gets its inode and with it its locks. */
export interface LockedFile extends Disposable {
  /** The name that programs get from `fileIdentity`. */
  readonly name: string
}

/** Opens the file of `--fcntl`. A missing file is created. */
export async function openToLock(path: string): Promise<LockedFile> {
  // Without these flags a FIFO would wait for a writer, and a terminal would become the controlling terminal.
  const flags = constants.O_RDONLY | constants.O_NONBLOCK | constants.O_NOCTTY
  const descriptor = withFile(path, () => openSync(path, flags))
  return { name: await fileIdentity(descriptor), [Symbol.dispose]: () => closeSync(descriptor) }
}

/** Makes sure that the file exists, and uses it. Throws `ExitError`. */
function withFile<Result>(path: string, use: () => Result): Result {
  if (path.includes('\ufffd')) {
    throw usageError(`the path "${visible(path)}" is no UTF-8: lock the file through a link`)
  }
  try {
    if (!existsSync(path)) closeSync(openSync(path, constants.O_RDONLY | constants.O_CREAT))
    return use()
  } catch (cause) {
    const sentence = `the file to lock cannot be opened: ${visible((cause as Error).message)}`
    throw new ExitError(sentence, { exitCode: EXIT.noFile, cause })
  }
}

/** Refuses a name that only makes sense as a path, because another path to that file would be another lock. */
export function assertNoRelativePath(name: string): void {
  if (!name.split('/').some((segment) => segment === '.' || segment === '..')) return
  throw usageError(
    `the lock "${visible(name)}" is a relative path, and another path to that file would be another lock: add --file, on all machines`,
  )
}
