/**
 * Runs a job on only one machine, when a timer starts it on all of them.
 *
 *     schedule('0 3 * * *', () => runOnce(lockspace, 'nightly', cleanUp, { atLeastMs: 60_000 }))
 *
 * A short job may end before the clocks of the other machines reach three o'clock. So the program keeps the
 * lock for `atLeastMs`. That must be longer than the difference of the clocks, and shorter than the time
 * between two runs.
 */
import { isShape, option } from '@holdfast/primitives'
import { waitByTimer } from '@holdfast/transport'
import { performance } from '@holdfast/transport/timers'
import { assertOptions, assertWork, isSignal, isTimeLeft } from '../check-options.ts'
import type { LockBody, Lockspace } from '../lockspace.ts'
import type { Name } from '../name.ts'
import { untilAbort } from '../on-abort.ts'
import { bytes } from '../values.ts'
import { deadline } from './deadline.ts'

/** How long other programs stay away from a job. */
export interface RunOnceOptions {
  /** For how long after its start no other program may start the job, in ms. */
  readonly atLeastMs: number
  /**
   * Makes the other programs wait until the job is done. When the job fails or its program dies, one of them
   * starts the job again. So a job that was nearly done may run twice. Default false: the others do not wait,
   * and a failed job is not repeated.
   */
  readonly takeOver?: boolean
  /** Gives the lock back as soon as the job has ended. Before the job, it ends the call. */
  readonly signal?: AbortSignal
  /** How long the call may wait before the job, in ms. Then it rejects with `LockTimeoutError`. Default: no limit. */
  readonly timeoutMs?: number
}

const isRunOnceOptions = isShape<RunOnceOptions>(
  { atLeastMs: option.millis },
  { takeOver: option.flag, signal: isSignal, timeoutMs: isTimeLeft },
)

/**
 * The value block after the job. It lives only while other programs wait for the lock, and tells them that the
 * job is done.
 */
const done = Uint8Array.of(1)

/**
 * Runs the job, unless another program runs it or started it less than `atLeastMs` ago. Resolves with true if
 * it ran here. Rejects with the error of the job, and with `LockLostError` when the lock was lost meanwhile.
 *
 * The promise settles when others may start the job. Until then the process must live, and its connection must
 * stay open.
 */
export async function runOnce(
  lockspace: Lockspace,
  name: Name,
  job: LockBody<unknown>,
  options: RunOnceOptions,
): Promise<boolean> {
  assertWork(job, 'the third argument of `runOnce`')
  assertOptions(isRunOnceOptions, options, 'runOnce')
  const { atLeastMs, takeOver = false, signal } = options
  const asked = deadline(options)()
  await using lock = takeOver
    ? await lockspace.acquire(name, { ...asked, useValue: true })
    : await lockspace.tryAcquire(name, asked)
  if (lock === undefined || (takeOver && lock.read(bytes).state === 'valid')) return false
  const since = performance.now()
  try {
    await job(lock)
    if (!lock.held) lock.signal.throwIfAborted()
  } finally {
    const leftMs = atLeastMs - (performance.now() - since)
    await untilAbort([lock.signal, signal], (end) => waitByTimer(leftMs, end))
  }
  if (takeOver && lock.held) await lock.unlock({ value: done })
  return true
}
