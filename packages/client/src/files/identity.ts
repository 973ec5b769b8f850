import { fstat } from 'node:fs'
import { stat } from 'node:fs/promises'
import { promisify } from 'node:util'
import { notePath } from './inode-pins.ts'

/** A file that is open already: a `FileHandle` of `node:fs/promises`. */
export interface FileWithStatus {
  /** Returns the file's inode number. */
  stat(options: { readonly bigint: true }): Promise<{ readonly ino: bigint }>
}

/**
 * A name for a real file that is the same under all its paths and links, and after a rename: `inode-1234`. Takes a path, a
 * descriptor's number or a `FileHandle`. Rejects like `stat`.
 *
 * A file system may give the inode of a removed file to a new one. On Linux, `open` of `fileLocks` prevents that until `close`.
 * Elsewhere, keep the file open while it is locked.
 *
 * The name leaves the device out, because each machine gives a shared file system its own number. So use one lockspace for
 * each file system. Otherwise two files with the same number share their locks.
 */
export async function fileIdentity(
  file: string | number | { readonly href: string } | FileWithStatus,
): Promise<string> {
  const { ino, path } = await lookAt(file)
  const name = `inode-${ino}`
  if (path !== undefined) notePath(name, { ino, path })
  return name
}

/** The inode, and a path by which Linux finds the file again. */
async function lookAt(file: unknown): Promise<{ ino: bigint; path: string | URL | undefined }> {
  if (typeof file === 'number') {
    const { ino } = await promisify(fstat)(file, { bigint: true })
    return { ino, path: `/proc/self/fd/${file}` }
  }
  if (typeof file === 'object' && file !== null && 'stat' in file) {
    const { ino } = await (file as FileWithStatus).stat({ bigint: true })
    return { ino, path: 'fd' in file ? `/proc/self/fd/${file.fd}` : undefined }
  }
  const path = file as string | URL
  return { ino: (await stat(path, { bigint: true })).ino, path }
}
