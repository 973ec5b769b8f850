/**
 * Treats all signals of one stop as one. A stop often arrives twice: npm passes on what its process group has got.
 *
 * Invariant: the listener stays until the stop has ended. Without it a repeated signal would end the process, and so
 * would a library that ends it when it finds no other listener.
 */
import type { EventEmitter } from 'node:events'
import { constants } from 'node:os'
import type { Instant } from '@holdfast/primitives'
import { performance, queueMicrotask } from '@holdfast/transport/timers'
import { inContext } from './callbacks.ts'
import { assertCallback } from './check-options.ts'
import { sharedValue } from './copies.ts'

/** A signal that asks a process to stop. */
type StopSignal = 'SIGTERM' | 'SIGINT' | 'SIGHUP' | 'SIGQUIT' | 'SIGUSR2' | 'SIGBREAK'

/** A SIGINT so long after the stop has begun is a second Ctrl-C. */
const REPEAT_MS = 1_000
const STOP_SIGNALS: readonly StopSignal[] = ['SIGTERM', 'SIGINT']

interface Watcher {
  readonly signals: readonly StopSignal[]
  readonly stop?: () => unknown
  /** True if the program ends its process by itself. Otherwise the signal is raised again after the stop. */
  readonly isOfProgram?: true
  /** When its stop has begun. */
  since?: Instant
}

/** The first signal since there are watchers. */
interface FirstSignal {
  readonly signal: StopSignal
  /** True if the program has had a handler for it. */
  readonly isHandled: boolean
  readonly hadOtherListener: boolean
}

/** Shows whether a stop signal has come. */
export interface Stop {
  /** True if the first signal has found a listener that is not ours. Absent before that signal. */
  hadOtherListener?: boolean
}

/** Two copies of this package share the handler, or each would take the other's for the program's. */
const shared = sharedValue('stopSignals', {
  watchers: new Set<Watcher>(),
  handler: onSignal,
  observer: noteSignal,
  onListenerChange,
  stop: {} as Stop,
  first: undefined as FirstSignal | undefined,
})

/**
 * Calls `stop` once, at the first SIGTERM or SIGINT. Repeated signals are ignored. A second Ctrl-C ends the process,
 * unless it had another listener at the first signal. Returns a function that removes the handler.
 */
export function onStopSignal(stop: () => unknown): () => void {
  assertCallback('the argument of onStopSignal', stop)
  return watchSignals({ signals: STOP_SIGNALS, stop, isOfProgram: true })
}

/** For a stop that has begun. Until the result is called, only a late Ctrl-C ends the process. */
export function deferStopSignals(): () => void {
  return watchSignals({ signals: STOP_SIGNALS, since: performance.now() })
}

/** Returns a function for the end of the stop. */
export function watchSignals({ stop, ...given }: Watcher): () => void {
  const { watchers, handler } = shared
  // A signal has the async context of its first listener, which may be that of any running callback.
  const watcher = { ...given, ...(stop && { stop: inContext<void>(() => stop()) }) }
  const unwatched = (): readonly StopSignal[] =>
    [...new Set(watcher.signals)].filter((signal) => watchersOf(signal).length === 0)
  // Prepend, so that the program's `once` listeners are still registered when the handler counts them.
  for (const signal of unwatched()) (process as EventEmitter).prependListener(signal, handler)
  watchers.add(watcher)
  return () => {
    if (!watchers.delete(watcher)) return
    for (const signal of unwatched()) process.off(signal, handler)
    const { first } = shared
    if (first === undefined || watchersOf(first.signal).length > 0) return
    shared.first = undefined
    if (!first.isHandled) terminate(first.signal)
  }
}

/**
 * The next stop, also if only the program's own listener gets its signal.
 *
 * Invariant: the observer changes nothing about a signal. It listens only beside another listener, and is gone when that runs.
 */
export function nextStop(): Readonly<Stop> {
  if (shared.stop.hadOtherListener !== undefined) shared.stop = {}
  for (const event of ['newListener', 'removeListener'])
    if (process.listenerCount(event, shared.onListenerChange) === 0)
      process.on(event, shared.onListenerChange)
  for (const signal of STOP_SIGNALS) placeObserver(signal)
  return shared.stop
}

function onListenerChange(event: unknown, listener: unknown): void {
  const signal = STOP_SIGNALS.find((one) => one === event)
  if (signal === undefined || listener === shared.observer || listener === shared.handler) return
  // The program may raise the signal next, and count on its default action.
  if (process.listenerCount(signal) === 1) process.off(signal, shared.observer)
  queueMicrotask(() => placeObserver(signal))
}

function placeObserver(signal: StopSignal): void {
  process.off(signal, shared.observer)
  if (shared.stop.hadOtherListener === undefined && hasOtherListener(signal))
    (process as EventEmitter).prependOnceListener(signal, shared.observer)
}

/** Returns whether another listener existed at the first signal. */
function noteSignal(signal: StopSignal): boolean {
  shared.stop.hadOtherListener ??= hasOtherListener(signal)
  return shared.stop.hadOtherListener
}

function hasOtherListener(signal: StopSignal): boolean {
  const own: readonly unknown[] = [shared.handler, shared.observer]
  return (
    process.listeners(signal).filter((one) => !own.includes(one)).length > signalExitListeners()
  )
}

function watchersOf(signal: StopSignal): readonly Watcher[] {
  return [...shared.watchers].filter(({ signals }) => signals.includes(signal))
}

function onSignal(signal: StopSignal): void {
  const [watchers, now] = [watchersOf(signal), performance.now()]
  const isLate = watchers.some(({ since = now }) => now - since >= REPEAT_MS)
  const isHandled = hasOtherListener(signal) || watchers.some(({ isOfProgram }) => isOfProgram)
  const hadOtherListener = noteSignal(signal)
  shared.first ??= { signal, isHandled, hadOtherListener }
  // Invariant: a SIGINT that another listener may have raised, after its own stop, is no second Ctrl-C.
  const isOfOther = shared.first.hadOtherListener || hasOtherListener(signal)
  if (signal === 'SIGINT' && isLate && !isOfOther) {
    process.off(signal, shared.handler)
    terminate(signal)
    return
  }
  for (const watcher of watchers.filter(({ since }) => since === undefined)) {
    watcher.since = now
    watcher.stop?.()
  }
}

/** Versions 3 and 4 of signal-exit publish these counts, because their listeners leave the signal to any other. */
function signalExitListeners(): number {
  const emitters = [
    Reflect.get(process, '__signal_exit_emitter__'),
    Reflect.get(globalThis, Symbol.for('signal-exit emitter')),
  ]
  return emitters.reduce((sum, emitter) => sum + (emitter?.count ?? 0), 0)
}

function terminate(signal: StopSignal): void {
  // Linux discards a signal for process 1 unless it has a handler. Shells report a signal with this exit code.
  if (process.pid === 1) process.exit(128 + constants.signals[signal])
  process.kill(process.pid, signal)
}
