/**
 * A newly started call with a timeout. Most are granted at once, and a timer with a signal would cost more
 * than the lock. So they share one timer, and only those still waiting when it fires get their own.
 */
import type { Millis } from '@holdfast/primitives'
import { Queue, type Queued } from '@holdfast/primitives/internal'
import { waitByTimer } from '@holdfast/transport/internal'

export interface YoungCall extends Queued<YoungCall> {
  /** The call removes itself from the queue, and sets its own timer. */
  growUp(): void
}

/** No client-side timeout expires sooner. */
const YOUNG_MS: Millis = 50
/** How many calls arm their timers in one turn of the event loop. */
const PORTION = 2_000

export class YoungCalls {
  readonly #calls = new Queue<YoungCall>()
  #stop: (() => void) | undefined

  add(call: YoungCall): void {
    this.#calls.addLast(call)
    this.#stop ??= waitByTimer(YOUNG_MS, this.#onTime)
  }

  remove(call: YoungCall): void {
    this.#calls.remove(call)
  }

  /** Call this when all sessions have ended. */
  close(): void {
    if (this.#calls.size > 0) return
    this.#stop?.()
    this.#stop = undefined
  }

  readonly #onTime = (): void => {
    for (let left = Math.min(PORTION, this.#calls.size); left > 0; left -= 1)
      this.#calls.first?.growUp()
    this.#stop = this.#calls.size > 0 ? waitByTimer(0, this.#onTime) : undefined
  }
}
