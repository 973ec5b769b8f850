/** The names of the locks in use, for shell completion. */
import { nameOfText, textOfName } from '@holdfast/client'
import { type AccessOptions, readAccess } from '../../access/access.ts'
import { openAsAdmin } from '../../access/open-cluster.ts'
import { EXIT } from '../../io/exit-code.ts'
import { findLocks } from './find-locks.ts'

/** Timeout for a hung node, in ms. The shell blocks until this process exits. */
const WAIT_MS = 2_000

/** Other programs choose the names, and a shell puts them into the line without quotes. */
const NEEDS_NO_QUOTES = /^[\p{L}\p{N}_./][\p{L}\p{N}_./:@+-]*$/u

/** Resolves with no names when the cluster cannot be asked, because an error would spoil the typed line. */
export async function lockNames(
  start: string,
  { space = 'default', ...flags }: AccessOptions & { readonly space?: string },
): Promise<readonly string[]> {
  setTimeout(() => process.exit(EXIT.unavailable), WAIT_MS).unref()
  try {
    // A warning would land in the line that the user types.
    const access = await readAccess({ ...flags, discovery: 'use' }, process.env, () => undefined)
    await using cluster = await openAsAdmin(access, { patienceMs: 0 })
    const names = (await findLocks(cluster, {}))
      .filter(({ resource }) => resource.space === nameOfText(space))
      .map(({ resource: { path, name } }) => textOfName(path?.[0] ?? name))
    return [...new Set(names)].filter(
      (name) => name.startsWith(start) && NEEDS_NO_QUOTES.test(name),
    )
  } catch {
    return []
  }
}
