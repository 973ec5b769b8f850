/** Runs a command under a lock. The lock is free when all processes of the command have ended. */
import type { ChildProcess } from 'node:child_process'
import { constants } from 'node:os'
import { setTimeout as delay } from 'node:timers/promises'
import { EXIT } from '../exit-code.ts'
import { isInForeground } from '../processes/process-list.ts'
import { startWork, type Work } from '../processes/work.ts'
import { after } from '../timer.ts'

/** Signals that ask for the end. All processes of the command get them, as from a terminal. */
const TO_ALL = ['SIGINT', 'SIGTERM', 'SIGQUIT'] as const
/**
 * Signals with a meaning of their own for the command. A process that does not handle them would die, so only
 * the command gets them.
 */
const TO_ROOT = ['SIGHUP', 'SIGUSR1', 'SIGUSR2'] as const
/** A terminal itself sends these signals to every process in the foreground. */
const FROM_TERMINAL: readonly string[] = ['SIGINT', 'SIGQUIT']

/** After this time the user learns which processes still keep the lock, in ms. */
const LEFT_BEHIND_MS = 1_000
/** How long the command waits for a process that cannot be killed, such as one of another user, in ms. */
const KILLED_MS = 2_000

export interface ChildOptions {
  readonly command: readonly string[]
  readonly environment: NodeJS.ProcessEnv
  /** Aborts when the lock is lost. */
  readonly lost: AbortSignal
  /** How long the processes have between the request to end and SIGKILL, in ms. */
  readonly graceMs: number
  /** True when the lock is free as soon as the command's own process has ended. */
  readonly leavesRunning: boolean
  readonly onLost: () => void
  /** Called when the command has ended while these processes of it still run. */
  readonly onLeftBehind: (processes: readonly number[]) => void
  /** Called when the command could not be started. */
  readonly onNotStarted: (error: NodeJS.ErrnoException) => void
}

/**
 * Runs the command without a shell, with the input and output of this process. Resolves with the exit code to
 * pass on:
 *
 * - the command's own code, or 128 plus the number of the signal that ended it;
 * - 126 or 127 when it could not be started;
 * - 76 when the lock was lost meanwhile.
 */
export async function runChild(options: ChildOptions): Promise<number> {
  const { lost, leavesRunning } = options
  const work = tryToStart(options)
  if (work === undefined) return EXIT.notExecutable
  const stopPassingOn = passSignalsOn(work)
  const ending = endWhenLost(work, options)
  try {
    const code = await exitOf(work.root, options)
    if (!leavesRunning || lost.aborted) await Promise.race([endOfRest(work, options), ending.over])
    return lost.aborted ? EXIT.lost : code
  } finally {
    stopPassingOn()
    ending.stop()
  }
}

/** Node.js throws for some commands that cannot be started, and reports others later. */
function tryToStart({ command, environment, onNotStarted }: ChildOptions): Work | undefined {
  try {
    return startWork(command, environment)
  } catch (error) {
    onNotStarted(error as NodeJS.ErrnoException)
    return undefined
  }
}

function exitOf(child: ChildProcess, { onNotStarted }: ChildOptions): Promise<number> {
  return new Promise((resolve) => {
    child.once('error', (error: NodeJS.ErrnoException) => {
      // A signal that could not be delivered also causes this event. The process then ends by itself.
      if (child.pid !== undefined) return
      onNotStarted(error)
      resolve(error.code === 'ENOENT' ? EXIT.notFound : EXIT.notExecutable)
    })
    child.once('exit', (code, signal) => {
      resolve(signal === null ? (code ?? EXIT.failed) : EXIT.signalled + constants.signals[signal])
    })
  })
}

async function endOfRest(work: Work, { onLeftBehind }: ChildOptions): Promise<void> {
  const timer = setTimeout(() => onLeftBehind(work.running()), LEFT_BEHIND_MS)
  await work.ended()
  clearTimeout(timer)
}

function passSignalsOn({ root, running }: Work): () => void {
  const handlers = [...TO_ALL, ...TO_ROOT].map((signal) => {
    const isForAll = TO_ALL.some((one) => one === signal)
    const handler = (): void => {
      if (FROM_TERMINAL.includes(signal) && isInForeground()) return
      if (isForAll) signalAll(running(), signal)
      else root.kill(signal)
    }
    process.on(signal, handler)
    return { signal, handler }
  })
  return () => {
    for (const { signal, handler } of handlers) process.off(signal, handler)
  }
}

interface Ending {
  /** Resolves when the processes were killed and further waiting is useless. */
  readonly over: Promise<void>
  stop(): void
}

function endWhenLost({ running }: Work, { lost, graceMs, onLost }: ChildOptions): Ending {
  const over = Promise.withResolvers<void>()
  let stopWaiting: (() => void) | undefined
  let isStopped = false
  const force = async (): Promise<void> => {
    const since = performance.now()
    // A process may start another one just before its end, so the signal is repeated.
    while (!isStopped && performance.now() - since < KILLED_MS) {
      signalAll(running(), 'SIGKILL')
      await delay(50)
    }
    over.resolve()
  }
  const end = (): void => {
    onLost()
    const processes = running()
    signalAll(processes, 'SIGTERM')
    // A stopped process would handle the request to end only later.
    signalAll(processes, 'SIGCONT')
    stopWaiting = after(graceMs, () => void force())
  }
  if (lost.aborted) end()
  else lost.addEventListener('abort', end, { once: true })
  return {
    over: over.promise,
    stop() {
      isStopped = true
      stopWaiting?.()
      lost.removeEventListener('abort', end)
    },
  }
}

function signalAll(processes: readonly number[], signal: NodeJS.Signals): void {
  for (const pid of processes) {
    try {
      process.kill(pid, signal)
    } catch {
      // The process has ended already, or belongs to another user.
    }
  }
}
