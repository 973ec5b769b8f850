import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { lstat, rm, stat } from 'node:fs/promises'
import { connect } from 'node:net'
import { dirname } from 'node:path'
import { unescape as decodeEscapes } from 'node:querystring'

/** The longest path of a Unix socket on macOS, in bytes. Linux allows four more. */
const PATH_BYTES_MAX = 103

/**
 * The path in `unix:/path` or `unix:///path`. Escapes such as `%20` are decoded, unless the path exists as it was written.
 * `undefined` for any other address.
 */
export function socketPathOf(address: string): string | undefined {
  const written = /^unix:(?:\/\/)?(\/[^/].*)$/i.exec(address)?.[1]
  if (written === undefined) return undefined
  const path = written.includes('%') && !existsSync(written) ? decodeEscapes(written) : written
  return isSocketPath(path) ? path : undefined
}

/** Some systems silently truncate a longer path. */
function isSocketPath(path: string): boolean {
  return path.startsWith('/') && !path.includes('\0') && Buffer.byteLength(path) <= PATH_BYTES_MAX
}

/** Removes the socket that a killed process has left. Rejects when the path is unfit or in use. */
export async function freeSocketPath(path: string): Promise<void> {
  if (!isSocketPath(path)) {
    throw new Error(`the path of a socket is absolute, and has at most ${PATH_BYTES_MAX} bytes`)
  }
  const found = await lstat(path).catch(() => undefined)
  if (found === undefined) return await assertFolder(dirname(path))
  if (!found.isSocket()) throw new Error('a file is there that is no socket; choose another path')
  const probe = connect(path)
  const code = await once(probe, 'connect').catch((error: NodeJS.ErrnoException) => error.code)
  probe.destroy()
  if (code !== 'ECONNREFUSED') throw new Error('another process listens there')
  await rm(path, { force: true })
}

/** For a missing directory, Node.js's `listen` reports "permission denied". */
async function assertFolder(folder: string): Promise<void> {
  const isFolder = await stat(folder).then(
    (found) => found.isDirectory(),
    ({ code }: NodeJS.ErrnoException) => code !== 'ENOENT' && code !== 'ENOTDIR',
  )
  if (!isFolder)
    throw new Error(`the folder ${folder} does not exist: make it, or choose another path`)
}
