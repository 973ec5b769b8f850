/**
 * The processes of a command: its own one, those that it starts, and so on.
 *
 * Two signs show that some of them still run. Neither is enough alone:
 *
 * - Each process inherits one end of a pipe. The other end tells when the last of them has ended. `flock` works
 *   in this way. But some programs, such as Python, close the pipe before they start others.
 * - The parents of each process lead to this process, or its environment has a mark. The mark finds a process
 *   whose parent has ended. But a list of processes can miss one that starts while the list is made.
 *
 * SIGKILL would end this process and free its lock, while the work goes on. So a *guard* waits for the end of this process, and
 * then kills the work. The guard is a shell until then, because that costs little memory.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { Socket } from 'node:net'
import { setTimeout as delay } from 'node:timers/promises'
import { listProcesses, openFileOf } from './process-list.ts'

/** The variable with the marks of all commands around a process, since one `holdfast run` may run another. */
const VARIABLE = 'HOLDFAST_RUN'

/**
 * The number of the pipe in each process. Scripts use low numbers for their own files, and Node.js closes the
 * low ones before it starts a process.
 */
const PIPE = 100

const LOOK_MS_MAX = 500
const KILL_ROUNDS = 5

export interface Work {
  readonly root: ChildProcess
  /** The processes that run now. */
  running(): readonly number[]
  /** Resolves when all of them have ended. Call it after the first process has ended. */
  ended(): Promise<void>
}

/** The pid of the nearest `holdfast run` around this process. Its mark begins with it. */
export function runAround(): string | undefined {
  return /(\d+)-\w+$/.exec(process.env[VARIABLE] ?? '')?.[1]
}

/** Starts the command without a shell, with the input and output of this process. */
export function startWork(command: readonly string[], environment: NodeJS.ProcessEnv): Work {
  const [file = '', ...rest] = command
  const mark = `${process.pid}-${randomBytes(12).toString('hex')}`
  const marks = [environment[VARIABLE], mark].filter(Boolean).join(' ')
  const unused = Array.from({ length: PIPE - 3 }, () => 'ignore' as const)
  const root = spawn(file, rest, {
    stdio: ['inherit', 'inherit', 'inherit', ...unused, 'pipe'],
    env: { ...environment, [VARIABLE]: marks },
    shell: false,
  })
  const signs = { mark, pipe: openFileOf(root.pid, PIPE), seen: new Map<number, string>() }
  const guard = startGuard(signs)
  const pipeEnd = endOfPipe(root)
  let isPipeOpen = true
  void pipeEnd.then(() => {
    isPipeOpen = false
  })
  const running = (): readonly number[] => findWork(signs).filter((pid) => pid !== guard)
  return {
    root,
    running,
    async ended() {
      for (let pauseMs = 10; ; pauseMs = Math.min(LOOK_MS_MAX, pauseMs * 2)) {
        await Promise.race([pipeEnd, delay(pauseMs)])
        if (!isPipeOpen && running().length === 0) return
        // After the end of the pipe the next round would begin at once.
        if (!isPipeOpen) await delay(pauseMs)
      }
    },
  }
}

/** Returns the number of the guard's process. A system without `/bin/sh` gets no guard. */
function startGuard({ mark, pipe = '' }: Signs): number | undefined {
  const code = 'import(process.argv[1]).then((work) => work.killWork(...process.argv.slice(2)))'
  const node = [process.execPath, '-e', code, import.meta.url, mark, pipe]
  const guard = spawn('/bin/sh', ['-c', 'read end; exec "$@"', 'holdfast-guard', ...node], {
    detached: true,
    stdio: ['pipe', 'ignore', 'ignore'],
  })
  guard.on('error', () => undefined).unref()
  if (guard.stdin instanceof Socket) guard.stdin.unref()
  process.once('exit', () => guard.kill('SIGKILL'))
  return guard.pid
}

/**
 * Only the guard calls this function. Other programs may have the lock already, so the work gets no time to finish.
 * @public
 */
export function killWork(mark: string, pipe: string): void {
  const signs = { mark, pipe, seen: new Map<number, string>() }
  // A process may start another one meanwhile. A process of another user stays in each round.
  for (let round = 0; round < KILL_ROUNDS; round += 1) {
    for (const pid of findWork(signs)) {
      try {
        process.kill(pid, 'SIGKILL')
      } catch {
        // The process has ended, or belongs to another user.
      }
    }
  }
}

function endOfPipe({ stdio }: ChildProcess): Promise<void> {
  const pipe = stdio?.at(PIPE)
  return new Promise((resolve) => {
    if (pipe === null || pipe === undefined) return resolve()
    // A broken pipe also means the end, and `close` reports it.
    pipe.on('error', () => undefined).once('close', () => resolve())
    if ('resume' in pipe) pipe.resume()
    // A caller that does not wait for the other processes may end before them.
    if (pipe instanceof Socket) pipe.unref()
  })
}

interface Signs {
  readonly mark: string
  readonly pipe: string | undefined
  /** The start of each process that was found before. Its parent may have ended since. */
  readonly seen: Map<number, string>
}

function findWork({ mark, pipe, seen }: Signs): readonly number[] {
  const all = listProcesses()
  const found = new Set([process.pid])
  for (const { pid, start, isMarked } of all) {
    const hasPipe = pipe?.startsWith('socket:') === true && openFileOf(pid, PIPE) === pipe
    if (hasPipe || seen.get(pid) === start || isMarked(mark)) found.add(pid)
  }
  let count = 0
  // A child may come before its parent in the list, so one pass is not always enough.
  while (count < found.size) {
    count = found.size
    for (const { pid, parent } of all) if (found.has(parent)) found.add(pid)
  }
  found.delete(process.pid)
  seen.clear()
  for (const { pid, start } of all) if (found.has(pid)) seen.set(pid, start)
  return [...found]
}
