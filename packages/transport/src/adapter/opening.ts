import type { Millis } from '@holdfast/primitives'
import { TransportError } from '../errors.ts'
import { type Wait, waitByTimer } from './wait.ts'

/**
 * A promise for a channel that is being opened, with a deadline and a signal. For adapters. The first of
 * `open`, `fail`, the deadline and the signal decides it, and the others then do nothing.
 */
export interface Opening<Opened> {
  readonly promise: Promise<Opened>
  /** `false`: the opening was decided before, so the caller must close what it opened. */
  open(opened: Opened): boolean
  /** Rejects the promise with this error, unless the opening was decided before. */
  fail(error: unknown): void
}

/** The timeout, signal and cleanup of an attempt to open a channel. */
export interface OpeningOptions {
  readonly address: string
  readonly handshakeMs: Millis
  readonly signal: AbortSignal | undefined
  /** Called when nothing was opened in the end: close what is half open. */
  readonly abandon: () => void
  /** Default: the timer of the process. */
  readonly wait?: Wait
}

/** Starts the deadline, and gives the promise to return from `dial`. */
export function createOpening<Opened>(options: OpeningOptions): Opening<Opened> {
  const { address, handshakeMs, signal } = options
  const { promise, resolve, reject } = Promise.withResolvers<Opened>()
  let decided = false

  const decide = (): boolean => {
    if (decided) return false
    decided = true
    stopWaiting()
    signal?.removeEventListener('abort', onAbort)
    return true
  }
  const fail = (error: unknown): void => {
    if (!decide()) return
    options.abandon()
    reject(error)
  }
  const onAbort = (): void => fail(signal?.reason)
  const onTimeout = (): void =>
    fail(new TransportError('handshake-timeout', address, `no answer within ${handshakeMs} ms`))
  const stopWaiting = (options.wait ?? waitByTimer)(handshakeMs, onTimeout)
  signal?.addEventListener('abort', onAbort, { once: true })
  if (signal?.aborted) onAbort()

  return {
    promise,
    fail,
    open(opened) {
      if (!decide()) return false
      resolve(opened)
      return true
    },
  }
}
