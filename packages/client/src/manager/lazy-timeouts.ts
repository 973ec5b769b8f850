/**
 * A newly started call with a timeout. Most are granted at once, and a timer would cost more
 * than the lock. So they share one timer, and only those still waiting when it fires get their own.
 */
import type { Millis } from '@holdfast/primitives'
import { Queue, type Queued } from '@holdfast/primitives/internal'
import { waitByTimer } from '@holdfast/transport/internal'

export interface LazilyTimedCall extends Queued<LazilyTimedCall> {
  /** The call removes itself from the queue, and sets its own timer. */
  armTimer(): void
}

/** No client-side timeout expires sooner. */
const SHARED_TIMER_MS: Millis = 50
/** How many calls arm their timers in one turn of the event loop. */
const BATCH_SIZE = 2_000

export class LazyTimeouts {
  readonly #calls = new Queue<LazilyTimedCall>()
  #stop: (() => void) | undefined

  add(call: LazilyTimedCall): void {
    this.#calls.addLast(call)
    this.#stop ??= waitByTimer(SHARED_TIMER_MS, this.#onTime)
  }

  remove(call: LazilyTimedCall): void {
    this.#calls.remove(call)
  }

  /** Call this when all sessions have ended. */
  close(): void {
    if (this.#calls.size > 0) return
    this.#stop?.()
    this.#stop = undefined
  }

  readonly #onTime = (): void => {
    for (let left = Math.min(BATCH_SIZE, this.#calls.size); left > 0; left -= 1)
      this.#calls.first?.armTimer()
    this.#stop = this.#calls.size > 0 ? waitByTimer(0, this.#onTime) : undefined
  }
}
