import { stat } from 'node:fs/promises'

/** A file that is open already: a `FileHandle` of `node:fs/promises`. */
export interface FileWithStatus {
  /** Tells the inode of the file. */
  stat(options: { readonly bigint: true }): Promise<{ readonly ino: bigint }>
}

/**
 * A name for a real file that is the same under all its paths and links, and after a rename: `inode-1234`. Rejects like `stat`.
 *
 * The name leaves the device out, because each machine gives a shared file system its own number. So use one lockspace for
 * each file system. Otherwise two files with the same number share their locks.
 */
export async function fileIdentity(
  file: string | { readonly href: string } | FileWithStatus,
): Promise<string> {
  const isOpen = typeof file === 'object' && file !== null && 'stat' in file
  const { ino } = await (isOpen
    ? file.stat({ bigint: true })
    : stat(file as string | URL, { bigint: true }))
  return `inode-${ino}`
}
