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
