/**
 * Treats all signals of one stop as one. A stop often arrives twice: npm passes on what its process group has got.
 *
 * Invariant: the listener stays until the stop has ended. Without it a repeated signal would end the process, and so
 * would a library that ends it when it finds no other listener.
 */
import type { EventEmitter } from 'node:events'
import { constants } from 'node:os'
import type { Instant } from '@holdfast/primitives'
import { performance } from '@holdfast/transport/timers'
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

/** Two copies of this package share the handler, or each would take the other's for the program's. */
const shared = sharedValue('stopSignals', {
  watchers: new Set<Watcher>(),
  handler: onSignal,
  /** The first signal since there are watchers, and whether the program has had a handler for it. */
  first: undefined as { readonly signal: StopSignal; readonly isHandled: boolean } | undefined,
})

/**
 * Calls `stop` once, at the first SIGTERM or SIGINT. Repeated signals are ignored, but a second Ctrl-C ends the
 * process. Returns a function that removes the handler.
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
export function watchSignals(watcher: Watcher): () => void {
  const { watchers, handler } = shared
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

function watchersOf(signal: StopSignal): readonly Watcher[] {
  return [...shared.watchers].filter(({ signals }) => signals.includes(signal))
}

function onSignal(signal: StopSignal): void {
  const [watchers, now] = [watchersOf(signal), performance.now()]
  const hasOtherListener = process.listenerCount(signal) - signalExitListeners() > 1
  const isLate = watchers.some(({ since = now }) => now - since >= REPEAT_MS)
  const isHandled = hasOtherListener || watchers.some(({ isOfProgram }) => isOfProgram)
  if (signal === 'SIGINT' && isLate && !hasOtherListener) {
    process.off(signal, shared.handler)
    terminate(signal)
    return
  }
  shared.first ??= { signal, isHandled }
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
