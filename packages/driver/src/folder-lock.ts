import { randomBytes } from 'node:crypto'
import { existsSync } from 'node:fs'
import { mkdir, open, readdir, symlink, unlink } from 'node:fs/promises'
import { connect, createServer, type Server } from 'node:net'
import { join, resolve } from 'node:path'
import { StoreError } from './store-error.ts'

/**
 * An exclusive lock on a directory, released however its process ends.
 *
 * The lock is a listening Unix socket in the directory. The kernel accepts connections to it while the
 * process lives, even while it is stopped, and refuses them as soon as it is gone. A PID file would not do:
 * PIDs are reused, and another container cannot see the process, whereas it does see the socket.
 *
 * No process ever takes over a socket that is in use. Each contender
 *
 * 1. listens on a socket with a new name, and only then
 * 2. connects to every other socket in the directory. If one accepts, the directory is locked. Those that
 *    refuse are removed.
 *
 * Invariant: at most one process succeeds. Of two that both listen before they connect, the later one finds
 * the other's socket open; with the steps reversed, both could find none. A socket may be removed before it
 * first accepts, but then the remover was already listening, and the socket's owner has yet to connect. Two
 * processes that start together may both be refused. That is safe, and a retry resolves it.
 *
 * The lock covers one machine only: two machines must not share a directory on a network disk. On Windows
 * locking rejects at once.
 */
export interface FolderLock {
  /** Lets another process lock the directory. */
  release(): Promise<void>
}

const SOCKET_NAME = /^lock-[0-9a-f]{16}\.sock$/
/** The limit of macOS, the lowest. */
const SOCKET_PATH_BYTES_MAX = 103

/**
 * Locks a directory for this process. Rejects with `StoreError`: `locked` when another process holds it,
 * otherwise `lock-failed`.
 */
export async function lockFolder(directory: string): Promise<FolderLock> {
  if (process.platform === 'win32') {
    const detail = 'a data folder does not work on Windows; run the node in WSL or in a container'
    throw new StoreError(detail, { code: 'lock-failed', directory })
  }
  const absolute = resolve(directory)
  const own = `lock-${randomBytes(8).toString('hex')}.sock`
  let shortPath: ShortPath | undefined
  let server: Server | undefined
  const release = async (): Promise<void> => {
    const listening = server
    server = undefined
    if (listening === undefined) return
    // The short path no longer exists, so closing would not unlink the socket. If this fails, the next owner
    // removes it.
    await unlink(join(absolute, own)).catch(() => undefined)
    await new Promise((closed) => void listening.close(closed))
  }
  try {
    await mkdir(absolute, { recursive: true, mode: 0o700 })
    shortPath = await shortPathTo(absolute, own)
    server = await listen(join(shortPath.path, own))
    const names = await readdir(absolute)
    const others = names.filter((name) => SOCKET_NAME.test(name) && name !== own)
    for (const name of others) {
      if (await isAnswered(join(shortPath.path, name))) {
        throw new StoreError('another process uses this folder', { code: 'locked', directory })
      }
      await unlink(join(absolute, name)).catch(ignoreMissing)
    }
    return { release }
  } catch (cause) {
    await release()
    if (StoreError.is(cause)) throw cause
    const detail = `the folder cannot be locked: ${(cause as Error).message}`
    throw new StoreError(detail, { code: 'lock-failed', directory, cause })
  } finally {
    await shortPath?.close()
  }
}

/** A path to a directory that is short enough for a socket name to be appended. */
interface ShortPath {
  readonly path: string
  close(): Promise<void>
}

/** Linux exposes open directories under short paths in `/proc`. Elsewhere a symlink in `/tmp` is used. */
async function shortPathTo(directory: string, name: string): Promise<ShortPath> {
  if (Buffer.byteLength(join(directory, name)) <= SOCKET_PATH_BYTES_MAX) {
    return { path: directory, close: async () => undefined }
  }
  if (existsSync('/proc/self/fd')) {
    const handle = await open(directory, 'r')
    return { path: `/proc/self/fd/${handle.fd}`, close: () => handle.close() }
  }
  const link = join('/tmp', `holdfast-link-${randomBytes(8).toString('hex')}`)
  await symlink(directory, link)
  return { path: link, close: () => unlink(link).catch(() => undefined) }
}

function listen(path: string): Promise<Server> {
  // A process connects only to learn whether the owner lives.
  const server = createServer((socket) => socket.destroy())
  return new Promise((resolve, reject) => {
    server.once('error', reject)
    // Without `exclusive` the primary of `node:cluster` would own the socket of a worker.
    server.listen({ path, exclusive: true }, () => {
      server.off('error', reject)
      server.unref()
      resolve(server)
    })
  })
}

function isAnswered(path: string): Promise<boolean> {
  return new Promise((resolve, reject) => {
    const socket = connect(path)
    socket.once('connect', () => {
      socket.destroy()
      resolve(true)
    })
    socket.once('error', (error: NodeJS.ErrnoException) => {
      if (error.code === 'ECONNREFUSED' || error.code === 'ENOENT') resolve(false)
      // The owner is alive, but its listen backlog is full.
      else if (error.code === 'EAGAIN') resolve(true)
      else reject(error)
    })
  })
}

function ignoreMissing(error: NodeJS.ErrnoException): void {
  if (error.code !== 'ENOENT') throw error
}
