import { offAbort, onAbort } from './on-abort.ts'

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
