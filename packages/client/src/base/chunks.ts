import { Fifo } from '@holdfast/primitives/internal'
import { setImmediate } from '@holdfast/transport/timers'

/** Bounds the work in one turn of the event loop, so that a burst leaves time for pings and their answers. */
export class Chunks {
  /** How many more steps this turn may take. */
  left: number
  readonly #size: number
  readonly #onTurn: (() => void) | undefined
  readonly #tasks = new Fifo<() => void>()

  constructor(size: number, onTurn?: () => void) {
    this.left = size
    this.#size = size
    this.#onTurn = onTurn
  }

  /** Counts a step. The refill is scheduled only halfway, so steady work neither pays for it nor waits. */
  spend(): void {
    this.left -= 1
    if (this.left === this.#size / 2) setImmediate(this.#refill)
  }

  /** Runs the task now, or in a later turn. */
  run(task: () => void): void {
    this.#tasks.push(task)
    if (this.#tasks.length === 1) this.#drain()
  }

  #drain(): void {
    while (this.left > 0 && this.#tasks.length > 0) {
      this.spend()
      this.#tasks.take()?.()
    }
  }

  readonly #refill = (): void => {
    this.left = this.#size
    this.#drain()
    this.#onTurn?.()
  }
}
