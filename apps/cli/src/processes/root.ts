/**
 * Spawns the root process of a command, and determines its true exit status.
 *
 * Node.js reports exit code 0 for a process killed by a real-time signal. Linux exposes the signal, but only
 * until Node.js reaps the process. So a worker thread spawns the root, and blocks until the main thread has
 * read the signal.
 */
import { type ChildProcess, type SpawnOptions, spawn } from 'node:child_process'
import { on, once } from 'node:events'
import { openSync, readlinkSync } from 'node:fs'
import { Socket } from 'node:net'
import { constants } from 'node:os'
import { isatty } from 'node:tty'
import { parentPort, Worker, workerData } from 'node:worker_threads'
import { hasProc } from '@holdfast/transport/internal/processes'
import { endOf, listProcesses } from './process-list.ts'

/**
 * The file descriptor of the inherited pipe. It is high because scripts use low ones for their own files, and
 * Node.js closes the low ones when it spawns a process.
 */
const PIPE = 100
/** The next descriptor, which has the inherited marker file. */
export const MARKER: number = PIPE + 1

/** The exit codes of a shell. The thread loads this file, and should load little else. */
const EXIT = { ok: 0, failed: 1, notFound: 127, signalled: 128 } as const

/** The flags with which a thread or a process loads these files. The tests run the sources. */
export const RUNTIME_FLAGS: string[] = import.meta.url.endsWith('.ts')
  ? ['--conditions=@holdfast/source']
  : []

export interface Launch {
  readonly command: readonly string[]
  readonly environment: NodeJS.ProcessEnv
}

export interface RootLaunch extends Launch {
  /** The descriptor of the marker file in this process. */
  readonly marker: number | undefined
}

export interface Root {
  readonly pid: number
  /** The negative pid that signals the root's process group, if it has its own. */
  readonly group?: number
  /** Resolves with the exit code, or with 128 plus the number of the signal that ended the root. */
  readonly code: Promise<number>
  /** Resolves when no process has the pipe any more. */
  readonly pipeEnd: Promise<unknown>
}

/**
 * Starts the command with the input and output of this process. Rejects when it cannot be started, or with the error
 * of `assertMayStart`, which runs after the slow preparations.
 */
export async function startRoot(
  launch: RootLaunch,
  assertMayStart: () => Promise<void>,
): Promise<Root> {
  if (hasProc()) return await startInThread(launch, assertMayStart)
  // Without a process list, only a process group can reach the descendants. But a new group would lose the
  // terminal.
  const detached = process.platform !== 'win32' && !isatty(0) && listProcesses().length === 0
  const root = await startHere(launch, { detached }, assertMayStart)
  return detached ? { ...root, group: -root.pid } : root
}

async function startInThread(
  launch: RootLaunch,
  assertMayStart: () => Promise<void>,
): Promise<Root> {
  const gate = new Int32Array(new SharedArrayBuffer(4))
  const thread = new Worker(new URL(import.meta.url), {
    workerData: { launch, gate, cwd: leaveDeletedDirectory() },
    // Without the user's flags and variables the thread does not run the preloads of `NODE_OPTIONS` again.
    execArgv: RUNTIME_FLAGS,
    env: {},
    // The default reserves more address space than `ulimit -v` may allow.
    resourceLimits: { codeRangeSizeMb: 16 },
    stdout: true,
    stderr: true,
  })
  const messages = on(thread, 'message')
  const next = async <Message>(): Promise<Message> => (await messages.next()).value?.[0]
  await next<'ready'>()
  try {
    await assertMayStart()
  } catch (error) {
    await thread.terminate()
    throw error
  }
  thread.postMessage('start')
  const pid = await next<number>()
  const code = signalThatEnds(pid).then(async (signal) => {
    Atomics.store(gate, 0, 1)
    Atomics.notify(gate, 0)
    const reported = await next<number>()
    thread.unref()
    return reported === EXIT.ok && signal !== 0 ? EXIT.signalled + signal : reported
  })
  return { pid, code, pipeEnd: code.then(next) }
}

/**
 * A worker thread cannot start in a deleted working directory. Returns a path through which the root can
 * still reach it.
 */
function leaveDeletedDirectory(): string | undefined {
  if (!readlinkSync('/proc/self/cwd').endsWith(' (deleted)')) return undefined
  const folder = openSync('.', 'r')
  process.chdir('/')
  return `/proc/self/fd/${folder}`
}

async function runThread(): Promise<void> {
  parentPort?.postMessage('ready')
  await new Promise((resolve) => parentPort?.once('message', resolve))
  const { pid, code, pipeEnd } = await startHere(workerData.launch, { cwd: workerData.cwd })
  parentPort?.ref()
  parentPort?.postMessage(pid)
  Atomics.wait(workerData.gate, 0, 0)
  parentPort?.postMessage(await code)
  parentPort?.postMessage(await pipeEnd)
}

/** Resolves when a child of this process exits, with the signal number or 0. */
function signalThatEnds(pid: number): Promise<number> {
  return new Promise((resolve) => {
    const check = (): void => {
      const end = endOf(pid)
      if (end === undefined) return
      process.off('SIGCHLD', check)
      resolve(end.signal)
    }
    process.on('SIGCHLD', check)
    check()
  })
}

async function startHere(
  { command, environment, marker }: RootLaunch,
  more: SpawnOptions,
  assertMayStart?: () => Promise<void>,
): Promise<Root> {
  const [file = '', ...rest] = command
  // Windows starts a script such as `npm.cmd` only through cmd.exe, which has its own rules for quotes.
  const start = process.platform === 'win32' ? (await import('cross-spawn')).spawn : spawn
  const unused = Array.from({ length: PIPE - 3 }, () => 'ignore' as const)
  await assertMayStart?.()
  const child = start(file, rest, {
    stdio: ['inherit', 'inherit', 'inherit', ...unused, 'pipe', marker ?? 'ignore'],
    env: environment,
    ...more,
  })
  const { pid } = child
  if (pid === undefined) throw (await once(child, 'error'))[0]
  return { pid, code: codeOf(child), pipeEnd: endOfPipe(child) }
}

function codeOf(child: ChildProcess): Promise<number> {
  return new Promise((resolve) => {
    // On Windows only cmd.exe finds out that there is no such command. It tells the user itself.
    child.once('error', () => resolve(EXIT.notFound))
    child.once('exit', (code, signal) => {
      resolve(signal === null ? (code ?? EXIT.failed) : EXIT.signalled + constants.signals[signal])
    })
  })
}

function endOfPipe({ stdio }: ChildProcess): Promise<void> {
  const pipe = stdio.at(PIPE)
  return new Promise((resolve) => {
    if (!(pipe instanceof Socket)) return resolve()
    // A broken pipe also means the end, and `close` reports it.
    pipe.on('error', () => undefined).once('close', () => resolve())
    // A caller that does not wait for the other processes may end before them.
    pipe.resume().unref()
  })
}

if (workerData?.gate !== undefined) await runThread()
