/**
 * Runs a command under a lock, which is held until all of the command's processes have exited.
 *
 * Once the lock is lost, the command must not keep running or appear to succeed: after a partition, another
 * host may start the same job. So all its processes get SIGTERM, then SIGKILL after `graceMs`, and the exit
 * code is 76.
 */
import { setTimeout as delay } from 'node:timers/promises'
import { type Lock, LockLostError } from '@holdfast/client'
import { EXIT } from '../../../io/exit-code.ts'
import { after } from '../../../io/timer.ts'
import { isInForeground } from '../../../processes/process-list.ts'
import type { Launch } from '../../../processes/root.ts'
import { type ProcessTree, startProcessTree } from '../../../processes/work.ts'

/** Termination signals. Forwarded to all of the command's processes, as a terminal would do. */
const TO_ALL = ['SIGINT', 'SIGTERM', 'SIGQUIT'] as const
/**
 * Signals with an application-defined meaning. They kill a process that does not handle them, so only the
 * root process gets them.
 */
const TO_ROOT = ['SIGHUP', 'SIGUSR1', 'SIGUSR2'] as const
/** A terminal itself sends these signals to every process in the foreground. */
const FROM_TERMINAL: readonly string[] = ['SIGINT', 'SIGQUIT']

/** After this time the user learns which processes still keep the lock, in ms. */
const LEFT_BEHIND_MS = 1_000
/** How long the command waits for a process that cannot be killed, such as one of another user, in ms. */
const KILLED_MS = 2_000

export interface ChildOptions extends Launch {
  readonly lock: Pick<Lock, 'signal' | 'assertHeld'>
  /** The time between SIGTERM and SIGKILL, in ms. */
  readonly graceMs: number
  /** True when the lock is free as soon as the command's own process has ended. */
  readonly leavesRunning: boolean
  readonly onLost: () => void
  /** Called when the command has ended while these processes of it still run. */
  readonly onLeftBehind: (processes: readonly number[]) => void
  /** Called when the command could not be started. */
  readonly onNotStarted: (error: NodeJS.ErrnoException, exitCode: number) => void
}

/**
 * Runs the command without a shell, with the input and output of this process. Resolves with the exit code to
 * pass on:
 *
 * - the command's own code, or 128 plus the number of the signal that ended it;
 * - 126 or 127 when it could not be started;
 * - 76 when the lock was lost meanwhile.
 *
 * Rejects with `LockLostError`, and starts nothing, when the lock was lost before.
 */
export async function runChild(options: ChildOptions): Promise<number> {
  const { lock, leavesRunning } = options
  const starting = startProcessTree(options, () => lock.assertHeld()).catch(
    (error: NodeJS.ErrnoException) => error,
  )
  const stopForwarding = forwardSignals(starting)
  try {
    const work = await starting
    if (LockLostError.is(work)) throw work
    if (work instanceof Error) {
      const exitCode = work.code === 'ENOENT' ? EXIT.notFound : EXIT.notExecutable
      options.onNotStarted(work, exitCode)
      return exitCode
    }
    const ending = endWhenLost(work, options)
    const code = await work.code
    // Reading `lock.signal` checks the lease again, in case this process was stopped while the command ran.
    if (!leavesRunning || lock.signal.aborted) {
      await Promise.race([awaitOtherProcesses(work, options), ending.over])
    }
    const isLost = lock.signal.aborted
    ending.stop()
    work.leave()
    return isLost ? EXIT.lost : code
  } finally {
    stopForwarding()
  }
}

async function awaitOtherProcesses(
  work: ProcessTree,
  { onLeftBehind }: ChildOptions,
): Promise<void> {
  const timer = setTimeout(() => onLeftBehind(work.running()), LEFT_BEHIND_MS)
  await work.ended()
  clearTimeout(timer)
}

/** A signal that comes while the command starts is passed on afterwards. */
function forwardSignals(starting: Promise<ProcessTree | Error>): () => void {
  let hasStarted = false
  void starting.then(() => {
    hasStarted = true
  })
  const handlers = [...TO_ALL, ...TO_ROOT].map((signal) => {
    const isForAll = TO_ALL.some((one) => one === signal)
    const handler = async (): Promise<void> => {
      const isFromTerminal = hasStarted && FROM_TERMINAL.includes(signal) && isInForeground()
      const work = await starting
      if (isFromTerminal || work instanceof Error) return
      if (isForAll) work.signalAll(signal)
      else work.signalRoot(signal)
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

function endWhenLost(work: ProcessTree, { lock, graceMs, onLost }: ChildOptions): Ending {
  const lost = lock.signal
  const over = Promise.withResolvers<void>()
  let stopWaiting: (() => void) | undefined
  let isStopped = false
  const force = async (): Promise<void> => {
    const since = performance.now()
    // A process may spawn another just before it dies, so the signal is repeated.
    while (!isStopped && performance.now() - since < KILLED_MS) {
      work.signalAll('SIGKILL')
      await delay(50)
    }
    over.resolve()
  }
  const end = (): void => {
    // A stopped process would not handle SIGTERM until continued.
    work.signalAll('SIGTERM', 'SIGCONT')
    onLost()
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
