/**
 * Publishes each lock's lifecycle on `node:diagnostics_channel`. Without a subscriber, each trace point costs
 * one flag test.
 *
 *     holdfast:acquire    a tracing channel, from the call to its outcome
 *     holdfast:release    a granted lock was unlocked
 *     holdfast:lost       a granted lock was lost
 */
import { channel, tracingChannel } from 'node:diagnostics_channel'
import { textOfName } from '@holdfast/session'
import type { LockEnd, LockMode } from '@holdfast/session/internal'
import { type Name, nameOf } from '../base/name.ts'
import { WITHOUT_HOLDER } from '../session/verdict.ts'
import type { Completion, LockHandle } from './lock-handle.ts'

/** A message of the channels `holdfast:release` and `holdfast:lost`. The names are human-readable. */
export interface LockTrace {
  readonly lockspace: string
  readonly name: string
  readonly mode: LockMode
  readonly token: bigint | undefined
  /** The same object in all messages about one lock. */
  readonly lock: LockHandle
  /** Why the lock was lost. */
  readonly reason?: LockEnd['reason']
}

/** The message of the tracing channel `holdfast:acquire`. The fields after `mode` are set when the wait has ended. */
export interface AcquireTrace {
  readonly lockspace: string
  readonly name: string
  /** The wanted mode; after a grant, the granted one. */
  mode: LockMode
  /** The outcome of the call. `cancelled` also stands for an aborted signal, and `failed` for any other error. */
  outcome?: Completion['outcome'] | 'failed'
  token?: bigint | undefined
  /** Present after a grant. */
  lock?: LockHandle
  /**
   * The error with which the call rejects. Absent when `tryAcquire` finds the lock busy, and for a recipe's
   * internal attempts.
   */
  error?: unknown
}

const acquiring = tracingChannel<AcquireTrace>('holdfast:acquire')
const released = channel('holdfast:release')
const lost = channel('holdfast:lost')

const OUTCOMES: Readonly<Record<string, Completion['outcome']>> = {
  'lock-denied': 'denied',
  'lock-timed-out': 'timed-out',
  'lock-deadlock': 'deadlock',
  'lock-cancelled': 'cancelled',
  'lock-lost': 'lost',
  'lock-refused': 'refused',
  'lock-quota': 'refused',
  forbidden: 'refused',
  'orphan-not-found': 'not-found',
}

export function isTraced(): boolean {
  return acquiring.hasSubscribers
}

/**
 * Marks a recipe's internal attempt, whose failure does not fail the recipe. Its trace has an outcome, but no
 * error.
 */
export const INNER_TRY: unique symbol = Symbol.for('holdfast.innerTry')

interface Wanted {
  readonly mode?: LockMode
  readonly signal?: AbortSignal
}

/**
 * True for a failure that is a normal result: a recipe's internal attempt, or a denial for a caller like
 * `tryAcquire`.
 */
function isExpected({ outcome }: AcquireTrace, options: Wanted): boolean {
  return INNER_TRY in options || (outcome === 'denied' && WITHOUT_HOLDER in options)
}

/** Makes a call that resolves with a lock, and publishes its wait. */
export function traceAcquire<Lock extends { readonly handle: LockHandle }>(
  lockspace: string,
  name: Name,
  options: Wanted | undefined,
  call: () => Promise<Lock>,
): Promise<Lock> {
  const trace: AcquireTrace = { lockspace, name: textOf(name), mode: options?.mode ?? 'EX' }
  const onGranted = (lock: Lock): Lock => {
    noteGrant(trace, lock.handle)
    return lock
  }
  let expected: unknown
  const onError = (error: unknown): undefined => {
    const isAborted = options?.signal?.aborted === true && options.signal.reason === error
    const { code = '' } = (error ?? {}) as { readonly code?: string }
    trace.outcome = isAborted ? 'cancelled' : (OUTCOMES[code] ?? 'failed')
    if (!isExpected(trace, Object(options))) throw error
    expected = error
  }
  const traced = (): Promise<Lock | undefined> => {
    try {
      return call().then(onGranted, onError)
    } catch (error) {
      return Promise.resolve(onError(error))
    }
  }
  return acquiring.tracePromise(traced, trace).then((lock) => lock ?? Promise.reject(expected))
}

/** Publishes the failure of a recipe whose inner tries have all failed, and rejects with it. */
export function traceFailure(
  lockspace: string,
  name: Name,
  options: Wanted,
  error: unknown,
): Promise<never> {
  const fail = (): Promise<never> => Promise.reject(error)
  return isTraced() ? traceAcquire(lockspace, name, options, fail) : fail()
}

/** Publishes the wait of a lock that was just enqueued. */
export function traceEnqueued(lock: LockHandle, mode: LockMode = 'EX'): void {
  const trace: AcquireTrace = { lockspace: textOfName(lock.resource.space), name: lock.name, mode }
  const note = (completion: Completion): Completion => {
    if (completion.outcome === 'granted') noteGrant(trace, lock)
    else trace.outcome = completion.outcome
    return completion
  }
  void acquiring.tracePromise(() => lock.completion.then(note), trace)
}

function noteGrant(trace: AcquireTrace, lock: LockHandle): void {
  Object.assign(trace, {
    outcome: 'granted',
    mode: lock.mode ?? trace.mode,
    token: lock.token,
    lock,
  })
}

/** The call itself reports a wrong name, in the same way as without a subscriber. */
function textOf(name: Name): string {
  try {
    return textOfName(nameOf(name))
  } catch {
    return ''
  }
}

/** Publishes the end of a granted lock: its loss when there is a reason, and otherwise its release. */
export function traceEnd(lock: LockHandle, mode: LockMode, end?: LockEnd): void {
  const to = end === undefined ? released : lost
  if (!to.hasSubscribers) return
  const names = { lockspace: textOfName(lock.resource.space), name: lock.name }
  const trace: LockTrace = {
    ...names,
    mode,
    token: lock.token,
    lock,
    ...(end && { reason: end.reason }),
  }
  to.publish(trace)
}
