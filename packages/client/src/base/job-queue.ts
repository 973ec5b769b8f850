import { clearInterval, setInterval } from '@holdfast/transport/timers'
import { offAbort, onAbort } from './waiting.ts'

/**
 * If no job resolves for this long, the next one starts anyway: the running ones may be waiting for a node
 * that never answers.
 */
const STALL_MS = 500

/** Limits how many jobs run at a time. The others wait in a queue. */
export class JobQueue {
  #free: number
  /** How many jobs have resolved. It shows whether any job makes progress. */
  #done = 0
  readonly #waiting = new Set<() => void>()

  constructor(size: number) {
    this.#free = size
  }

  /**
   * Runs the job in its turn, and settles with its outcome. Rejects with the signal's reason when the signal
   * aborts before that turn.
   */
  async run<Value>(job: () => Promise<Value>, signal: AbortSignal | undefined): Promise<Value> {
    signal?.throwIfAborted()
    if (this.#free > 0) this.#free -= 1
    else await this.#wait(signal)
    let hasTurn = true
    let done = this.#done
    const timer = setInterval(() => {
      if (hasTurn && done === this.#done) {
        hasTurn = false
        this.#passTurn()
      }
      done = this.#done
    }, STALL_MS)
    try {
      const value = await job()
      this.#done += 1
      return value
    } finally {
      clearInterval(timer)
      if (hasTurn) this.#passTurn()
    }
  }

  /** Returns a function that tells whether jobs are queued, and one has resolved since its last call. */
  watchBacklog(): () => boolean {
    let done = this.#done
    return () => {
      const isMoving = this.#done > done
      done = this.#done
      return isMoving && this.#waiting.size > 0
    }
  }

  #wait(signal: AbortSignal | undefined): Promise<void> {
    return new Promise((resolve, reject) => {
      const stop = (): void => {
        this.#waiting.delete(begin)
        reject(signal?.reason)
      }
      const begin = (): void => {
        offAbort(signal, stop)
        resolve()
      }
      this.#waiting.add(begin)
      onAbort(signal, stop)
    })
  }

  /** Passes a job's slot to the first waiter. */
  #passTurn(): void {
    const [next] = this.#waiting
    if (next === undefined) this.#free += 1
    else {
      this.#waiting.delete(next)
      next()
    }
  }
}
