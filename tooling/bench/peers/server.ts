/** Starts the programs that Holdfast is measured against, and ends them whatever happens. */
import { execFileSync, spawn } from 'node:child_process'
import { connect } from 'node:net'
import { setTimeout as delay } from 'node:timers/promises'
import getPort from 'get-port'
import type { Pair } from '../measure/lanes.ts'
import { NotMeasured } from '../measure/row.ts'
import { makeTempDir, removeTempDir } from './temp-dir.ts'

export interface Server extends AsyncDisposable {
  readonly port: number
  readonly pid: number
}

export interface BaselineLocks extends Disposable {
  readonly pair: Pair
}

export interface ServerOptions {
  /** The full path of the program. */
  readonly program: string
  /** The user to run as, for a program that refuses to run as root. */
  readonly user?: string
  /** The signal that ends the program and its own processes. Default `SIGKILL`. */
  readonly endWith?: NodeJS.Signals
  /** Runs before the start, with the server's directory. */
  prepare?(folder: string, port: number): void
  args(port: number, folder: string): readonly string[]
}

const STARTING_MS = 60_000
const running = new Set<() => void>()
process.on('exit', () => {
  for (const kill of running) kill()
})
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
  process.on(signal, () => process.exit(1))
}

export async function startServer(options: ServerOptions): Promise<Server> {
  const { program, user, endWith = 'SIGKILL' } = options
  const folder = makeTempDir()
  if (user !== undefined) execFileSync('chown', [user, folder])
  const port = await getPort()
  options.prepare?.(folder, port)
  // The kernel ends the program with this process, even when this process is killed.
  const command = [
    ...asUser(user),
    '--pdeathsig',
    endWith.slice(3),
    program,
    ...options.args(port, folder),
  ]
  const child = spawn('setpriv', command, { stdio: 'ignore', cwd: folder })
  const kill = (): void => {
    child.kill(endWith)
    removeTempDir(folder)
  }
  running.add(kill)
  await untilListening(port, () => child.exitCode !== null)
  return {
    port,
    pid: child.pid ?? 0,
    async [Symbol.asyncDispose]() {
      running.delete(kill)
      const gone = new Promise((resolve) => child.once('exit', resolve))
      child.kill(endWith)
      await gone
      kill()
    },
  }
}

/** The arguments of `setpriv` that run a program as another user. */
export function asUser(user: string | undefined): readonly string[] {
  return user === undefined ? [] : [`--reuid=${user}`, `--regid=${user}`, '--clear-groups']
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
export async function untilListening(port: number, isOver = (): boolean => false): Promise<void> {
  const end = performance.now() + STARTING_MS
  while (performance.now() < end && !isOver()) {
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
