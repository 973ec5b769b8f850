import type { Millis } from '@holdfast/primitives'
import type { SessionEvent } from '@holdfast/session'
import { clearTimeout, queueMicrotask, setTimeout } from '@holdfast/transport/timers'

/** How long `queued` waits for another event. A waiter keeps its place over the crash of its node only after that. */
const QUEUED_MS: Millis = 25

/**
 * Decides when the events of a client are written: at the end of the turn. Only `queued` waits a moment, because its
 * grant mostly follows soon. A write costs more than the work for a lock. The answer to an unlock is written last,
 * so that the next holder begins sooner.
 */
export class NextWrite {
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
