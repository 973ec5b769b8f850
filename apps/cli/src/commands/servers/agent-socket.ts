/**
 * Opens the agent's Unix socket. Replaces a stale socket left by a killed agent, but never any other file.
 */
import { once } from 'node:events'
import { chmodSync } from 'node:fs'
import { lstat, mkdir, rm } from 'node:fs/promises'
import { connect, createServer, type Server, type Socket } from 'node:net'
import { dirname } from 'node:path'
import { EXIT, ExitError, usageError } from '../../io/exit-code.ts'

export interface SocketOptions {
  /** An absolute path. */
  readonly path: string
  /** As for `chmod`. */
  readonly mode: string
}

/** macOS allows no more, and Linux only four bytes more. */
const PATH_BYTES_MAX = 103

export async function listenOnSocket(
  { path, mode }: SocketOptions,
  onSocket: (socket: Socket) => void,
): Promise<Server> {
  if (!/^0?[0-7]{3}$/.test(mode))
    throw usageError('--socket-mode needs three octal digits, such as 660')
  if (Buffer.byteLength(path) > PATH_BYTES_MAX)
    throw usageError(
      `the path of a socket has at most ${PATH_BYTES_MAX} bytes: give a shorter one than ${path}`,
    )
  const server = createServer({ allowHalfOpen: true }, onSocket)
  try {
    await mkdir(dirname(path), { recursive: true })
    await clear(path)
    // The socket is never open to more users than the mode allows.
    const mask = process.umask(0o177)
    server.listen(path)
    process.umask(mask)
    await once(server, 'listening')
    chmodSync(path, Number.parseInt(mode, 8))
    // A failed `accept`, as in a flood of connections, must not end the process.
    return server.on('error', () => undefined)
  } catch (cause) {
    server.close()
    if (ExitError.is(cause)) throw cause
    const sentence = `the agent cannot listen on ${path} (${(cause as NodeJS.ErrnoException).code}): choose a folder in which this user may write`
    throw new ExitError(sentence, { exitCode: EXIT.unavailable, cause })
  }
}

async function clear(path: string): Promise<void> {
  const found = await lstat(path).catch(() => undefined)
  if (found === undefined) return
  if (!found.isSocket()) throw usageError(`${path} exists, and is no socket: give another path`)
  const probe = connect(path)
  const code = await once(probe, 'connect').then(
    () => undefined,
    (error: NodeJS.ErrnoException) => error.code,
  )
  probe.destroy()
  if (code === 'ECONNREFUSED' || code === 'ENOENT') return await rm(path, { force: true })
  const sentence = `another process listens on ${path}: stop it, or give another path`
  throw new ExitError(sentence, { exitCode: EXIT.unavailable })
}
