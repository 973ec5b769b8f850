import { type Check, isShape, option } from '@holdfast/primitives/internal'
import { withCallerStack } from './caller-stack.ts'
import { isSignal, isTimeLeft } from './check-options.ts'
import { eitherSignal } from './on-abort.ts'
import { timeoutClock } from './timeout-clock.ts'

/** Timeout and cancellation for a whole call, even if it waits several times. */
export interface WaitOptions {
  /** Aborts the call while it waits. */
  readonly signal?: AbortSignal
  /** How long the call may wait, in ms. Then it rejects with `LockTimeoutError`. */
  readonly timeoutMs?: number
  /** Hides the wait from deadlock detection, as for work that the enclosing callback does not await. */
  readonly noDeadlockWait?: boolean
}

/** Refuses all other options of `acquire`: `mode`, `owner` or `range` would let in callers whom a recipe must keep out. */
export const isWaitOptions: Check<WaitOptions> = isShape<WaitOptions>(
  {},
  { signal: isSignal, timeoutMs: isTimeLeft, noDeadlockWait: option.flag },
)

/** The `timeoutMs` of a step when the time is up. A free lock is still granted. */
export const TIME_IS_UP = 1

/** Returns a function that gives the options for the next step of a call, with the remaining time. */
export function deadline({ signal, timeoutMs, noDeadlockWait }: WaitOptions): () => WaitOptions {
  const start = timeoutMs === undefined ? 0 : timeoutClock.now()
  const fixed = {
    ...(signal !== undefined && { signal }),
    ...(noDeadlockWait && { noDeadlockWait }),
  }
  return () => {
    if (timeoutMs === undefined) return fixed
    if (timeoutMs <= 0) return { ...fixed, timeoutMs }
    return { ...fixed, timeoutMs: Math.max(TIME_IS_UP, timeoutMs - (timeoutClock.now() - start)) }
  }
}

/** Runs the steps with a signal that also aborts at the timeout, with that error. */
export function withTimeout<Result>(
  { signal, timeoutMs = Infinity }: WaitOptions,
  error: () => Error,
  steps: (signal: AbortSignal) => Promise<Result>,
): Promise<Result> {
  const late = new AbortController()
  const stop = timeoutMs < Infinity ? timeoutClock.wait(timeoutMs, () => late.abort(error())) : null
  return steps(eitherSignal(signal, late.signal))
    .finally(stop)
    .catch((failure: unknown) => {
      throw withCallerStack(failure, signal)
    })
}
