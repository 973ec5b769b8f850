/** The programs, the user and the folders that this machine has for servers. */
import { chownSync, globSync, mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, join } from 'node:path'

/** Debian keeps its servers off the PATH. */
const FOLDERS = [
  ...String(process.env['PATH']).split(delimiter),
  '/usr/lib/postgresql/*/bin',
  '/usr/sbin',
]

export const findProgram = (name: string): string | undefined =>
  FOLDERS.flatMap((folder) => globSync(join(folder, name)))[0]

/** Options for `spawn`. PostgreSQL and PgBouncer refuse to run as root. */
export const serverUser: { readonly uid: number; readonly gid: number } | undefined =
  process.getuid?.() === 0 ? { uid: 65_534, gid: 65_534 } : undefined

/** Gives the folder to `serverUser`. Default: a new temporary one, which the caller removes. */
export function serverFolder(
  folder: string = mkdtempSync(join(tmpdir(), 'holdfast-store-')),
): string {
  if (serverUser) chownSync(folder, serverUser.uid, serverUser.gid)
  return folder
}
