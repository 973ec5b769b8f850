/** The timers of Node.js on the virtual event loop. */
import { currentContext, schedule } from './event-loop.ts'

type Callback = (...values: unknown[]) => void

class Timer {
  readonly #context = currentContext()
  readonly #action: () => void
  readonly #ms: number
  readonly #repeats: boolean
  /** Each start and each stop makes the earlier event void. */
  #generation = 0

  constructor(action: () => void, ms: number, repeats = false) {
    this.#action = action
    this.#ms = ms
    this.#repeats = repeats
    this.refresh()
  }

  readonly ref = (): this => this
  readonly unref = (): this => this

  refresh(): this {
    this.close()
    const generation = this.#generation
    const fire = (): void => {
      if (generation !== this.#generation) return
      if (this.#repeats) this.refresh()
      this.#action()
    }
    schedule(this.#ms, fire, this.#context)
    return this
  }

  close(): void {
    this.#generation += 1
  }
}

const start =
  (repeats: boolean) =>
  (callback: Callback, ms = 1, ...values: unknown[]): Timer =>
    new Timer(() => callback(...values), Math.max(1, Math.trunc(ms)), repeats)
const clear = (timer?: Timer): void => timer?.close()

export const timers: object = {
  setTimeout: start(false),
  setInterval: start(true),
  setImmediate: (callback: Callback, ...values: unknown[]) =>
    new Timer(() => callback(...values), 0),
  clearTimeout: clear,
  clearInterval: clear,
  clearImmediate: clear,
}

/** As `setTimeout` of `node:timers/promises`. */
export function delay(
  ms: number,
  value?: unknown,
  { signal }: { readonly signal?: AbortSignal } = {},
): Promise<unknown> {
  return new Promise((resolve, reject) => {
    signal?.throwIfAborted()
    signal?.addEventListener('abort', () => reject(signal.reason), { once: true })
    start(false)(resolve, ms, value)
  })
}

/** As `AbortSignal.timeout`. */
export function timeoutSignal(ms: number): AbortSignal {
  const controller = new AbortController()
  schedule(ms, () => controller.abort(new DOMException('timed out', 'TimeoutError')))
  return controller.signal
}
