import type { Millis } from '@holdfast/primitives'
import type { SessionEvent } from '@holdfast/session'
import { clearTimeout, queueMicrotask, setTimeout } from '@holdfast/transport/timers'

/**
 * How long a `queued` event may be held back. A waiter's queue position survives a crash of its node only
 * once it is sent.
 */
const QUEUED_MS: Millis = 25

/**
 * Batches a client's events and flushes them at the end of the turn, because a write costs more than a lock
 * operation. Only `queued` is delayed further, since its grant usually follows soon. Unlock responses are
 * flushed last, so that the next holder starts sooner.
 */
export class FlushScheduler {
  readonly #write: () => void
  #isDue = false
  #timer: NodeJS.Timeout | undefined

  constructor(write: () => void) {
    this.#write = write
  }

  /** Call this for each event that waits to be written. */
  plan(event: SessionEvent): void {
    if (this.#isDue) return
    if (event.kind === 'queued') this.#timer ??= setTimeout(this.#run, QUEUED_MS).unref()
    else {
      this.#isDue = true
      const isUnlock = event.kind === 'completion' && event.outcome === 'unlocked'
      queueMicrotask(isUnlock ? this.#runLast : this.#run)
    }
  }

  readonly #runLast = (): void => queueMicrotask(this.#run)

  readonly #run = (): void => {
    if (this.#timer !== undefined) clearTimeout(this.#timer)
    this.#timer = undefined
    this.#isDue = false
    this.#write()
  }
}
