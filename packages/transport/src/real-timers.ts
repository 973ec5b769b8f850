/**
 * Finds timers that run by real time. `node:test` and Sinon put their fakes into the modules of Node.js, too. They cover
 * the methods of `scheduler` but leave its prototype, so this file can build timers on those.
 */

// An `import` would permanently bind the current fakes to the named imports of the whole process.
const timers = process.getBuiltinModule('node:timers')
const promises: typeof import('node:timers/promises') =
  process.getBuiltinModule('node:timers/promises')

type Callback = (...values: unknown[]) => void
type Delay = typeof promises.setTimeout
type Names = 'setTimeout' | 'clearTimeout' | 'setInterval' | 'clearInterval' | 'setImmediate'

/** The functions of `node:timers`, and `setTimeout` of `node:timers/promises` as `delay`. */
export interface RealTimers extends Pick<typeof globalThis, Names> {
  readonly delay: Delay
}

/** The timers of Node.js, or substitutes while a test fakes them. */
export function realTimers(): RealTimers {
  const { setTimeout, clearTimeout, setInterval, clearInterval, setImmediate } = timers
  if ([setTimeout, setInterval, setImmediate].some(isFake)) return substitutes()
  const delay = promises.setTimeout
  return { setTimeout, clearTimeout, setInterval, clearInterval, setImmediate, delay }
}

/** A fake of `node:test` is a bound method, and one of Sinon has a clock. */
function isFake(run: { readonly name: string }): boolean {
  return run.name.startsWith('bound ') || 'clock' in run
}

function substitutes(): RealTimers {
  const { scheduler } = promises
  const real: typeof scheduler = Object.getPrototypeOf(scheduler)
  const delay = (ms = 1, value?: unknown, options?: object): Promise<unknown> =>
    real.wait.call(scheduler, ms, options).then(() => value)
  const start =
    (repeats: boolean) =>
    (callback: Callback, ms = 1, ...values: unknown[]) =>
      new Timer(
        (options) => delay(ms, undefined, options),
        () => callback(...values),
        repeats,
      ).refresh()
  const clear = (timer?: Timer): void => timer?.close()
  // The substitutes have only the members that Holdfast uses.
  return {
    setTimeout: start(false),
    clearTimeout: clear,
    setInterval: start(true),
    clearInterval: clear,
    setImmediate: (callback: Callback) => void real.yield.call(scheduler).then(() => callback()),
    delay,
  } as unknown as RealTimers
}

type Wait = (options: { readonly signal: AbortSignal; readonly ref: boolean }) => Promise<unknown>

class Timer {
  readonly #wait: Wait
  readonly #callback: () => void
  readonly #repeats: boolean
  #keepsAlive = true
  #waiting: AbortController | undefined

  constructor(wait: Wait, callback: () => void, repeats: boolean) {
    this.#wait = wait
    this.#callback = callback
    this.#repeats = repeats
  }

  refresh(): this {
    this.close()
    this.#waiting = new AbortController()
    const { signal } = this.#waiting
    this.#wait({ signal, ref: this.#keepsAlive }).then(
      () => signal.aborted || this.#fire(),
      () => undefined,
    )
    return this
  }

  /** Begins the wait anew. That costs no time, because callers do it right after the start. */
  unref(): this {
    this.#keepsAlive = false
    return this.#waiting === undefined ? this : this.refresh()
  }

  close(): void {
    // A given reason saves the stack of a new error.
    this.#waiting?.abort('cleared')
    this.#waiting = undefined
  }

  #fire(): void {
    this.#waiting = undefined
    if (this.#repeats) this.refresh()
    this.#callback()
  }
}
