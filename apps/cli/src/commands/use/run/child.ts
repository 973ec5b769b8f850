/** Runs a command under a lock, which is held until all of the command's processes have exited. */
import { LockLostError } from '@holdfast/client'
import { EXIT } from '../../../io/exit-code.ts'
import type { Launch } from '../../../processes/root.ts'
import { type ProcessTree, startProcessTree } from '../../../processes/work.ts'
import { type EndingOptions, endWithinLease, firstDeadline } from './lease.ts'
import { forwardSignals, startWitness } from './signals.ts'

/** After this time the user learns which processes still keep the lock, in ms. */
const LEFT_BEHIND_MS = 1_000

export interface ChildOptions extends Launch, EndingOptions {
  /** True when the lock is free as soon as the command's own process has ended. */
  readonly leavesRunning: boolean
  /** Called when the command has ended while these processes of it still run. */
  readonly onLeftBehind: (processes: readonly number[]) => void
  readonly onStarted: () => void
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
  const witness = startWitness()
  const starting = startProcessTree(options, () => firstDeadline(lock), witness.pid).catch(
    (error: NodeJS.ErrnoException) => error,
  )
  const stopForwarding = forwardSignals(starting, witness)
  try {
    const work = await starting
    if (LockLostError.is(work)) throw work
    if (work instanceof Error) {
      const exitCode = work.code === 'ENOENT' ? EXIT.notFound : EXIT.notExecutable
      options.onNotStarted(work, exitCode)
      return exitCode
    }
    const ending = endWithinLease(work, options)
    options.onStarted()
    const code = await work.code
    if (ending.hasBegun()) await Promise.race([work.ended(), ending.over])
    else if (!leavesRunning) await Promise.race([awaitOtherProcesses(work, options), ending.over])
    const isLost = ending.hasBegun()
    ending.stop()
    work.leave()
    return isLost ? EXIT.lost : code
  } finally {
    stopForwarding()
    witness.end()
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
