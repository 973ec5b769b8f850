import { performance, setTimeout } from '@holdfast/transport/timers'

/** A signal may arrive twice: from the terminal or a supervisor, and again from a wrapper such as npm. */
const REPEAT_MS = 1_000

/** The stop of a long-running command. */
export interface StopSignals {
  /** Resolves at the first signal. */
  readonly first: Promise<void>
  /** Resolves at a SIGINT that comes at least a second later: somebody has pressed Ctrl-C again. */
  readonly second: Promise<void>
  /** Removes the handlers a second later, so that a late repeat does not change the exit code. */
  forget(): void
}

/** Listens for SIGTERM, SIGINT and these other signals. */
export function watchStopSignals(...others: readonly NodeJS.Signals[]): StopSignals {
  const [first, second] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()]
  let firstAt: number | undefined
  const onSignal = (signal: NodeJS.Signals): void => {
    firstAt ??= performance.now()
    first.resolve()
    if (signal === 'SIGINT' && performance.now() - firstAt >= REPEAT_MS) second.resolve()
  }
  const signals = ['SIGTERM', 'SIGINT', ...others] as const
  for (const signal of signals) process.on(signal, onSignal)
  const remove = (): void => {
    for (const signal of signals) process.off(signal, onSignal)
  }
  return {
    first: first.promise,
    second: second.promise,
    forget: () => void setTimeout(remove, REPEAT_MS).unref(),
  }
}
