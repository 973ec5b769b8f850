/**
 * Times out waiting calls with the program's timers, which a test may fake. The engine would use real time.
 */
import type { Millis } from '@holdfast/primitives'
import type { SessionCall, SessionEvent } from '@holdfast/session'
import type { LockCall } from '@holdfast/session/internal'

/** The longest time of a timer in Node.js. */
const TIMER_MS_MAX = 2 ** 31 - 1
/** A reserved call id for the cancels made here, too high for a session's counter to reach. */
const OWN_CALL = Number.MAX_SAFE_INTEGER

/** Waits with the current global timers. A delay beyond their maximum never fires. */
export function waitAsProgram(ms: Millis, callback: () => void, keepsAlive = true): () => void {
  // The test may switch its fakes on or off before the wait ends.
  const { setTimeout, clearTimeout } = globalThis
  const timer = ms > TIMER_MS_MAX ? undefined : setTimeout(callback, Math.ceil(ms))
  // A fake timer may be a number.
  if (!keepsAlive) timer?.unref?.()
  return () => clearTimeout(timer)
}

/** The timeouts of one session's calls. */
export class CallTimeouts {
  readonly #put: (cancel: LockCall) => void
  /** For each request or conversion without an answer, the function that stops its timer. */
  readonly #waiting = new Map<number, (() => void) | undefined>()
  #overdue: number | undefined

  /** `put` carries the call out, and gives its events to `end` before it returns. */
  constructor(put: (cancel: LockCall) => void) {
    this.#put = put
  }

  get isWaiting(): boolean {
    return this.#waiting.size > 0
  }

  /** Returns the call for the engine. */
  begin(call: SessionCall): SessionCall {
    if (call.kind !== 'request' && call.kind !== 'convert') return call
    const { timeoutMs = 0, ...unlimited } = call
    const stop = timeoutMs > 0 ? waitAsProgram(timeoutMs, () => this.#expire(call)) : undefined
    this.#waiting.set(call.call, stop)
    // An invalid timeout is passed on for the engine to refuse.
    return stop === undefined ? call : unlimited
  }

  /** Returns the event for the program, if there is one. */
  end(event: SessionEvent): SessionEvent | undefined {
    if (event.kind !== 'completion') return event
    if (event.call === OWN_CALL) return undefined
    this.#waiting.get(event.call)?.()
    this.#waiting.delete(event.call)
    const isOverdue = event.call === this.#overdue && event.outcome === 'cancelled'
    return isOverdue ? { ...event, outcome: 'timed-out' } : event
  }

  stop(): void {
    for (const stop of this.#waiting.values()) stop?.()
    this.#waiting.clear()
  }

  #expire({ call, lock }: LockCall): void {
    this.#overdue = call
    this.#put({ kind: 'cancel', call: OWN_CALL, lock })
  }
}
