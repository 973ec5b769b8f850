/**
 * The client-side timer for a call with `timeoutMs`. The node enforces that timeout only while it can grant.
 */
import type { Millis } from '@holdfast/primitives'
import { LockTimeoutError } from '../base/errors.ts'
import { type Name, nameOf } from '../base/name.ts'
import { offAbort, onAbort } from '../base/on-abort.ts'
import { timeoutClock } from '../base/timeout-clock.ts'
import type { AcquireOptions } from '../lock/request-options.ts'
import { endOverdue } from '../manager/overdue.ts'
import type { LockspaceContext } from './lockspace-context.ts'

/** The timer ends this many ms after `timeoutMs`. So the node usually ends the wait, and can name the holder. */
const TIMER_LAG_MS = 100

/**
 * Returns a signal that aborts on timeout, or with the program's signal. Call `stop` when the call has
 * completed.
 */
export function startTimeout(
  context: LockspaceContext,
  name: Name,
  { signal, mode = 'EX', timeoutMs = Number.POSITIVE_INFINITY }: AcquireOptions,
  passedMs: Millis,
): { readonly signal: AbortSignal; readonly stop: () => void } {
  const subject = { resource: { space: context.space, name: nameOf(name) }, mode }
  const limit = new AbortController()
  let isSettled = false
  const endWait = (reason: string): void => {
    if (!isSettled) limit.abort(new LockTimeoutError(subject, reason))
  }
  const passOn = (): void => limit.abort(signal?.reason)
  onAbort(signal, passOn)
  const leftMs = timeoutMs + TIMER_LAG_MS - passedMs
  const stopTimer = timeoutClock.wait(leftMs, () => endOverdue(context.manager, endWait))
  const stop = (): void => {
    isSettled = true
    stopTimer()
    offAbort(signal, passOn)
  }
  return { signal: limit.signal, stop }
}
