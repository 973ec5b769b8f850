/** One start of a program. It may stand still or be killed, while the rest of the world goes on. */
import { AsyncLocalStorage } from 'node:async_hooks'
import type { Millis } from '@holdfast/primitives'

/** Runs code of a program later. Its promises settle before the next event of the world. */
export type After = (delayMs: Millis, action: () => void) => void

const current = new AsyncLocalStorage<Process>()

/** The process whose code runs at present. */
export function currentProcess(): Process {
  return current.getStore() as Process
}

export class Process {
  readonly program: string
  /** The nodes on the machine of this process. */
  readonly neighbours: readonly string[]
  /** For how long the process has stood still in all, ms. */
  stoodMs: Millis = 0
  isStill = false
  isKilled = false
  /** True when the program has called `close`. */
  isClosed = false
  readonly #after: After
  readonly #due: (() => void)[] = []

  constructor(program: string, neighbours: readonly string[], after: After) {
    this.program = program
    this.neighbours = neighbours
    this.#after = after
  }

  run<Result>(action: () => Result): Result {
    return current.run(this, action)
  }

  after(delayMs: Millis, action: () => void): void {
    this.#after(delayMs, () => {
      if (this.isStill) this.#due.push(action)
      else if (!this.isKilled) this.run(action)
    })
  }

  /** Timers and sockets wait for so long. Afterwards the oldest or the newest of them comes first. */
  standStill(forMs: Millis, isOldestFirst: boolean): void {
    this.isStill = true
    this.stoodMs += forMs
    this.#after(forMs, () => {
      const due = this.#due.splice(0)
      this.isStill = false
      for (const action of isOldestFirst ? due : due.reverse()) this.after(0, action)
    })
  }
}
