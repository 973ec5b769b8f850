/** Watches the timeouts and signals of a program's calls, on one timer: a timer for each would cost more than the lock. */
import type { Instant, Millis } from '@holdfast/primitives'
import { Queue, type Queued } from '@holdfast/primitives/internal'
import { createAlarm, offAbort, onAbort, timeoutClock } from './waiting.ts'

export interface WatchedCall extends Queued<WatchedCall> {
  readonly deadline: Instant | undefined
  readonly signal: AbortSignal | undefined
  /** A function stops the call's own timer. */
  watch?: 'timed' | 'polled' | 'untimed' | (() => void) | undefined
  onTimeout(): void
  /** A graceful `close` has begun. */
  onDrain?(): void
  /** The call has held up a `close` for long. */
  onLongDrain?(): void
  /** The signal has aborted. */
  handleEvent(): void
}

/**
 * A call times out between half of this and all of it after its deadline. So the node usually ends the wait, and can
 * name the holder. It is also the interval of polls.
 */
export const LAG_MS: Millis = 100

export class CallWatcher {
  readonly #calls = new Queue<WatchedCall>()
  /** The calls that need no sweep. */
  readonly #others = new Queue<WatchedCall>()
  readonly #alarm = createAlarm(timeoutClock.now, () => this.#sweep())

  /** With `isPolled` the signal gets no listener, which would cost as much as a noted call. */
  add(call: WatchedCall, isPolled = false): void {
    const { deadline, signal } = call
    // A test may switch its fake timers between two calls, so these share none.
    const isShared = (isPolled || deadline !== undefined) && timeoutClock.isReal()
    if (signal && !(isPolled && isShared)) onAbort(signal, call)
    if (isShared) {
      call.watch = isPolled ? 'polled' : 'timed'
      this.#calls.addLast(call)
      // `NaN` would make the alarm forget its earlier time.
      this.#alarm.set((isPolled ? timeoutClock.now() : Number(deadline) || 0) + LAG_MS)
      return
    }
    call.watch = 'untimed'
    this.#others.addLast(call)
    if (deadline !== undefined)
      call.watch = timeoutClock.wait(deadline + LAG_MS - timeoutClock.now(), () => call.onTimeout())
  }

  remove(call: WatchedCall): void {
    const { watch, signal } = call
    call.watch = undefined
    if (signal && watch !== 'polled') offAbort(signal, call)
    if (typeof watch === 'function') watch()
    if (watch === 'timed' || watch === 'polled') this.#calls.remove(call)
    else if (watch !== undefined) this.#others.remove(call)
  }

  *all(): Generator<WatchedCall, void> {
    for (const { first } of [this.#calls, this.#others])
      for (let call = first; call; call = call.behind) yield call
  }

  #sweep(): void {
    const now = timeoutClock.now()
    const due: WatchedCall[] = []
    let next = Infinity
    for (let call = this.#calls.first; call !== undefined; call = call.behind) {
      const { deadline = Infinity, watch, signal } = call
      if (!(now < deadline + LAG_MS / 2) || (watch === 'polled' && signal?.aborted)) due.push(call)
      else next = Math.min(next, deadline, watch === 'polled' ? now : next)
    }
    this.#alarm.set(next + LAG_MS)
    for (const call of due) {
      if (call.watch === undefined) continue
      this.#calls.remove(call)
      call.watch = undefined
      if (call.signal?.aborted) call.handleEvent()
      else call.onTimeout()
    }
  }
}
