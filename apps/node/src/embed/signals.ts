/**
 * One handler per signal closes all embedded clusters registered for it. It then re-raises the signal, unless
 * the program has its own handler.
 */
import { constants } from 'node:os'

/** A signal that asks a process to stop. */
export type StopSignal = 'SIGTERM' | 'SIGINT' | 'SIGHUP' | 'SIGQUIT' | 'SIGUSR2' | 'SIGBREAK'

type Close = () => Promise<void>

interface Registry {
  readonly watched: Map<NodeJS.Signals, Set<Close>>
  readonly handler: typeof onSignal
}

/** Two copies of this package share the handler, or each would take the other's for the program's. */
const KEY = Symbol.for('holdfast.signals.1')
const registry: Registry = Reflect.get(globalThis, KEY) ?? { watched: new Map(), handler: onSignal }
Reflect.set(globalThis, KEY, registry)
const { watched, handler } = registry

export function isStopSignal(value: unknown): value is StopSignal {
  return typeof value === 'string' && /^SIG(TERM|INT|HUP|QUIT|USR2|BREAK)$/.test(value)
}

/**
 * Returns a function that unregisters. `close` must call it, so that a second signal terminates the process
 * immediately.
 */
export function closeAtSignals(signals: readonly StopSignal[], close: Close): () => void {
  for (const signal of signals) {
    // Prepend, so that the program's `once` listeners are still registered when this handler counts them.
    if (!watched.has(signal)) process.prependListener(signal, handler)
    watched.set(signal, (watched.get(signal) ?? new Set<Close>()).add(close))
  }
  return () => {
    for (const [signal, closes] of watched) {
      if (!closes.delete(close) || closes.size > 0) continue
      watched.delete(signal)
      process.off(signal, handler)
    }
  }
}

function onSignal(signal: NodeJS.Signals): void {
  const isOnly = process.listenerCount(signal) === 1
  const closing = [...(watched.get(signal) ?? [])].map((close) => close())
  void Promise.all(closing).then(() => isOnly && terminate(signal))
}

function terminate(signal: NodeJS.Signals): void {
  // Linux discards a signal for process 1 unless it has a handler. Shells report a signal with this exit code.
  if (process.pid === 1) process.exit(128 + constants.signals[signal])
  process.kill(process.pid, signal)
}
