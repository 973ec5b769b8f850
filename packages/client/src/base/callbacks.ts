import { AsyncResource } from 'node:async_hooks'
import { isGeneratorObject } from 'node:util/types'

/**
 * Runs a callback, which may be asynchronous. Its error goes to `onError`, because no caller could catch it.
 */
export function runCallbackSafely(
  callback: () => unknown,
  onError: (error: unknown) => void,
): void {
  try {
    const result = callback()
    if (typeof result === 'object' && result !== null) Promise.resolve(result).catch(onError)
  } catch (error) {
    onError(error)
  }
}

/**
 * Binds a callback to the current async context. Sockets and timers would run it in the context that created
 * them, where an `AsyncLocalStorage` holds another request's data.
 */
export function inContext<Value>(callback: (value: Value) => unknown): (value: Value) => unknown {
  const context = new AsyncResource('HoldfastCallback')
  return (value) => context.runInAsyncScope(callback, undefined, value)
}

/** Runs the listeners of its signal in the asynchronous context in which it was created. */
export class ContextAbortController extends AbortController {
  readonly #context = new AsyncResource('HoldfastSignal')

  override abort(reason?: unknown): void {
    this.#context.runInAsyncScope(super.abort, this, reason)
  }
}

export function warnOfCallback(error: unknown): void {
  try {
    process.emitWarning(error as Error, 'HoldfastCallbackWarning')
  } catch {
    // Node.js accepts only a string, or an error of its own realm. An error from a Jest test is neither.
    process.emitWarning(String(error), 'HoldfastCallbackWarning')
  }
}

/** Runs each of the callbacks as `runCallbackSafely` does. */
export function runAll<Event>(
  callbacks: ReadonlyMap<unknown, (event: Event) => unknown>,
  event: Event,
  { onCallbackError }: { readonly onCallbackError: (error: unknown) => void },
): void {
  for (const callback of callbacks.values())
    runCallbackSafely(() => callback(event), onCallbackError)
}

export function inSequence(first: (() => void) | undefined, second: () => void): () => void {
  if (first === undefined) return second
  return () => {
    first()
    second()
  }
}

/** Returns the result of a callback. Throws `TypeError` for a generator, whose body would run after the unlock. */
export function unlessGenerator<Result>(result: Result): Result {
  if (typeof result !== 'object' || !isGeneratorObject(result)) return result
  throw new TypeError(
    'the callback is a generator, which would run after the unlock: take the lock inside it, with `await using`',
  )
}
