import { randomBytes } from 'node:crypto'
import { existsSync } from 'node:fs'
import { type FileHandle, mkdir, open, readdir, unlink } from 'node:fs/promises'
import { connect, createServer, type Server } from 'node:net'
import { join } from 'node:path'
import { StoreError } from './store-error.ts'

/**
 * Keeps a folder to one process, and frees it however that process ends.
 *
 * The lock is a listening Unix socket in the folder. The kernel accepts connections to it while the process
 * lives, even while it is stopped, and refuses them as soon as it is gone. A file with a process number would
 * not do: a new process may get the same number, and another container cannot see the process. Such a container
 * does see the socket.
 *
 * No process ever takes over a socket that is in use. Each process that wants the folder
 *
 * 1. listens on a socket with a new name, and only then
 * 2. connects to every other socket in the folder. If one accepts, the folder is locked. The process removes
 *    the sockets that refuse.
 *
 * Why at most one process succeeds: of two processes that both listen before they connect, the later one finds
 * the other's socket open. A socket may be removed before it first accepts. But then the process that removed
 * it was listening already, and the owner of the removed socket has yet to connect. Two processes that start at
 * the same moment may both be refused. That is safe, and another start helps.
 *
 * The lock covers the processes of one machine. Two machines must not share a folder on a network disk.
 */
export interface FolderLock {
  /** Lets another process lock the folder. */
  release(): Promise<void>
}

const SOCKET_NAME = /^lock-[0-9a-f]{16}\.sock$/

/**
 * Locks a folder for this process. Rejects with `StoreError`: `locked` when another process has it, otherwise
 * `lock-failed`.
 */
export async function lockFolder(directory: string): Promise<FolderLock> {
  const folder = await openFolder(directory).catch((cause: unknown) => {
    throw new StoreError('the folder cannot be opened', { code: 'lock-failed', directory, cause })
  })
  const own = `lock-${randomBytes(8).toString('hex')}.sock`
  const at = (name: string): string => folder.pathOf(name)
  let server: Server | undefined
  const release = async (): Promise<void> => {
    const listening = server
    server = undefined
    // The system removes the socket's name when the socket is closed.
    if (listening !== undefined) await new Promise((resolve) => void listening.close(resolve))
    await folder.close()
  }
  try {
    server = await listen(at(own))
    const names = await readdir(directory)
    const others = names.filter((name) => SOCKET_NAME.test(name) && name !== own)
    for (const name of others) {
      if (await isAnswered(at(name))) {
        throw new StoreError('another process uses this folder', { code: 'locked', directory })
      }
      await unlink(at(name)).catch(ignoreMissing)
    }
    return { release }
  } catch (cause) {
    await release()
    if (StoreError.is(cause)) throw cause
    const detail = 'the folder cannot be locked'
    throw new StoreError(detail, { code: 'lock-failed', directory, cause })
  }
}

interface Folder {
  pathOf(name: string): string
  close(): Promise<void>
}

/**
 * The path of a socket has room for about 100 bytes. Linux shows open folders as paths, and the path through
 * there is always short.
 */
async function openFolder(directory: string): Promise<Folder> {
  await mkdir(directory, { recursive: true, mode: 0o700 })
  let handle: FileHandle | undefined
  if (existsSync('/proc/self/fd')) handle = await open(directory, 'r')
  const base = handle === undefined ? directory : `/proc/self/fd/${handle.fd}`
  return {
    pathOf: (name) => join(base, name),
    async close() {
      await handle?.close()
      handle = undefined
    },
  }
}

function listen(path: string): Promise<Server> {
  // A process connects only to learn whether the owner lives.
  const server = createServer((socket) => socket.destroy())
  return new Promise((resolve, reject) => {
    server.once('error', reject)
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
      // The owner lives, but its queue of connections is full.
      else if (error.code === 'EAGAIN') resolve(true)
      else reject(error)
    })
  })
}

function ignoreMissing(error: NodeJS.ErrnoException): void {
  if (error.code !== 'ENOENT') throw error
}
