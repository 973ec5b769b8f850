/** What ends a wait: signals, timeouts and timers. */
import type { Instant } from '@holdfast/primitives'
import { type Check, isShape, option } from '@holdfast/primitives/internal'
import type { Wait } from '@holdfast/transport'
import { waitByTimer } from '@holdfast/transport/internal'
import { clearTimeout, performance, setTimeout } from '@holdfast/transport/timers'
import { withCallerStack } from './caller-stack.ts'
import { isSignal, isTimeLeft } from './check-options.ts'
import { sharedValue } from './copies.ts'

/**
 * Listens to a signal that many calls may share. Node.js searches all listeners of a signal to add or remove one, so
 * 30,000 requests with one signal would block the program for seconds. Here each signal has one listener of Node.js.
 */

/** A function, or an object as for `addEventListener`. It must not throw. */
export type AbortListener = (() => void) | { handleEvent(): void }

/** A single listener needs no set, which counts when each call of a burst has its own signal. */
const listenersOf = new WeakMap<AbortSignal, AbortListener | Set<AbortListener>>()

/** Calls the listener once, when the signal aborts. A signal that has aborted already calls nothing. */
export function onAbort(signal: AbortSignal | undefined, listener: AbortListener): void {
  if (signal === undefined || signal.aborted) return
  const listeners = listenersOf.get(signal)
  if (listeners === listener) return
  if (listeners instanceof Set) listeners.add(listener)
  else listenersOf.set(signal, listeners ? new Set([listeners, listener]) : listener)
  if (listeners === undefined) signal.addEventListener('abort', notifyListeners)
}

/** Removes the listener. After the last one, the signal has no listener of this package. */
export function offAbort(signal: AbortSignal | undefined, listener: AbortListener): void {
  const listeners = signal && listenersOf.get(signal)
  const isLast =
    listeners instanceof Set
      ? listeners.delete(listener) && listeners.size === 0
      : listeners === listener
  if (signal === undefined || !isLast) return
  listenersOf.delete(signal)
  signal.removeEventListener('abort', notifyListeners)
}

function notifyListeners(this: AbortSignal): void {
  const listeners = listenersOf.get(this)
  // Any code can dispatch an event of that name.
  if (!this.aborted || listeners === undefined) return
  for (const listener of listeners instanceof Set ? listeners : [listeners]) {
    offAbort(this, listener)
    if (typeof listener === 'function') listener()
    else listener.handleEvent()
  }
}

/** A signal that aborts with the caller's signal, if there is one, or with the client's own. */
export function eitherSignal(given: AbortSignal | undefined, own: AbortSignal): AbortSignal {
  return given === undefined ? own : AbortSignal.any([ofThisRealm(given), own])
}

const mirrors = new WeakMap<AbortSignal, AbortSignal>()

/** `AbortSignal.any` follows only signals of its own class, and jsdom has another one than Node.js. */
function ofThisRealm(signal: AbortSignal): AbortSignal {
  if ((signal as unknown) instanceof AbortSignal) return signal
  const mirror = mirrors.get(signal) ?? abortWith(new AbortController(), signal).signal
  mirrors.set(signal, mirror)
  return mirror
}

/**
 * Aborts the controller with that signal, which must be short-lived. Node.js may never free a signal of `AbortSignal.any`
 * that has a listener and does not abort. So use this for a signal that a program gets.
 */
export function abortWith(controller: AbortController, signal: AbortSignal): AbortController {
  const abort = (): void => controller.abort(signal.reason)
  if (signal.aborted) abort()
  else onAbort(signal, abort)
  return controller
}

/**
 * Resolves when one of the signals aborts, or when another wait ends. `begin` starts that wait, and returns a function that
 * stops it. Leaves no listener behind.
 */
export async function untilAbort(
  signals: readonly (AbortSignal | undefined)[],
  begin: (end: () => void) => () => void,
): Promise<void> {
  if (signals.some((signal) => signal?.aborted)) return
  const { promise, resolve } = Promise.withResolvers<void>()
  for (const signal of signals) onAbort(signal, resolve)
  const stop = begin(resolve)
  await promise
  stop()
  for (const signal of signals) offAbort(signal, resolve)
}

/** The outcome of the promise, or the signal's reason if that comes first. */
export function abortable<Value>(
  promise: Promise<Value>,
  signal: AbortSignal | undefined,
): Promise<Value> {
  if (signal === undefined) return promise
  return new Promise((resolve, reject) => {
    const abort = (): void => reject(signal.reason)
    if (signal.aborted) abort()
    onAbort(signal, abort)
    promise
      .then(resolve, reject)
      .finally(() => offAbort(signal, abort))
      .catch(() => undefined)
  })
}

/**
 * The clock for timeouts that a program passes in. It uses real time even under fake timers, because the
 * nodes enforce the same timeouts. While a test cluster is open, it follows the program's own, possibly fake,
 * timers.
 */

interface TimeoutClock {
  now(): Instant
  readonly wait: Wait
}

const realClock: TimeoutClock = { now: () => performance.now(), wait: waitByTimer }
/** The clocks of the open test clusters. The newest one is used. */
const borrowed: TimeoutClock[] = sharedValue('timeoutClocks', [])

/** The newest borrowed clock, or else the real one. */
export const timeoutClock: TimeoutClock & { isReal(): boolean } = {
  isReal: () => borrowed.length === 0,
  now: () => (borrowed.at(-1) ?? realClock).now(),
  wait: (ms, callback) => (borrowed.at(-1) ?? realClock).wait(ms, callback),
}

/** Returns the function that ends the use of that clock. */
export function useTimeoutClock(clock: TimeoutClock): () => void {
  borrowed.push(clock)
  return () => void borrowed.splice(borrowed.indexOf(clock), 1)
}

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

/** Node.js fires a longer timer immediately. An early tick is harmless to a state machine. */
const TIMER_MS_MAX = 2 ** 31 - 1

/** A timer for a state machine's deadline. */
export interface Alarm {
  /** With `keepsAlive` the process waits for the alarm. */
  set(at: Instant | undefined, keepsAlive?: boolean): void
}

/** Re-arms the timer only when the deadline moves earlier, since most deadlines move later. */
export function createAlarm(now: () => Instant, ring: (at: Instant) => void): Alarm {
  let timer: NodeJS.Timeout | undefined
  let armedAt = Number.POSITIVE_INFINITY
  return {
    set(at, keepsAlive = false) {
      if ((at ?? Number.POSITIVE_INFINITY) === armedAt && !keepsAlive) return
      if (at !== undefined && at > armedAt && !keepsAlive) return
      clearTimeout(timer)
      armedAt = at ?? Number.POSITIVE_INFINITY
      if (at === undefined) return
      const onTime = (): void => {
        armedAt = Number.POSITIVE_INFINITY
        ring(at)
      }
      timer = setTimeout(onTime, Math.min(TIMER_MS_MAX, Math.max(0, Math.ceil(at - now()))))
      if (!keepsAlive) timer.unref()
    },
  }
}
