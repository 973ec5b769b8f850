/** Starts the programs that Holdfast is measured against, and ends them whatever happens. */
import { execFileSync } from 'node:child_process'
import { connect } from 'node:net'
import { setTimeout as delay } from 'node:timers/promises'
import { ServerProcess } from '@holdfast/servers'
import getPort from 'get-port'
import { NotMeasured } from '../measure/row.ts'
import { makeTempDir, removeTempDir } from './temp-dir.ts'

export interface Server extends AsyncDisposable {
  readonly port: number
  readonly pid: number
}

export interface ServerOptions {
  /** The full path of the program. */
  readonly program: string
  /** Runs before the start, with the server's directory. */
  prepare?(folder: string, port: number): void
  args(port: number, folder: string): readonly string[]
}

const STARTING_MS = 60_000
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
  process.on(signal, () => process.exit(1))
}

/** With this wrapper the kernel ends a program with this process, even when this process is killed. */
export const endingBy = (signal: 'KILL' | 'QUIT'): string[] => ['setpriv', '--pdeathsig', signal]

export function startServer(options: ServerOptions): Promise<Server> {
  return serve((cwd, port) => {
    options.prepare?.(cwd, port)
    return new ServerProcess([...endingBy('KILL'), options.program, ...options.args(port, cwd)], {
      cwd,
    })
  })
}

/** Gives a server a directory and a port, and waits until it listens. */
export async function serve(start: (cwd: string, port: number) => ServerProcess): Promise<Server> {
  const [cwd, port] = [makeTempDir(), await getPort()]
  const server = start(cwd, port)
  await server.until(() => answers(port))
  return {
    port,
    pid: server.pid ?? 0,
    [Symbol.asyncDispose]: () => server.kill().then(() => removeTempDir(cwd)),
  }
}

/** The full path of the program. Throws `NotMeasured` when it is not installed. */
export function findProgram(name: string, pattern: string = name): string {
  try {
    const found = execFileSync('sh', ['-c', `command -v ${name} || ls ${pattern}`], {
      stdio: ['ignore', 'pipe', 'ignore'],
    })
    return String(found).trim().split('\n').at(-1) ?? name
  } catch (cause) {
    throw new NotMeasured(`${name} is not installed`, { cause })
  }
}

/** Waits until somebody listens on the port. Rejects when that takes too long. */
export async function untilListening(port: number): Promise<void> {
  const end = performance.now() + STARTING_MS
  while (performance.now() < end) {
    if (await answers(port)) return
    await delay(30)
  }
  throw new Error(`nobody listens on port ${port}`)
}

function answers(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect({ host: '127.0.0.1', port })
    socket.once('connect', () => resolve(true)).once('error', () => resolve(false))
    socket.once('connect', () => socket.destroy())
  })
}
