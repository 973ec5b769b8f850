/** Validates a program's arguments before anything is sent. The flags of calls are validated by the nodes. */
import {
  type Check,
  optionFaults,
  optionNamesOf,
  plainOptions,
  worded,
} from '@holdfast/primitives/internal'

/** Returns a plain copy. Throws `TypeError` for an unknown option, or one of a wrong type. `whose` names the call. */
export function checkedOptions<Options>(check: Check, given: Options, whose: string): Options {
  const options = plainOptions(given, optionNamesOf(check))
  const errors = optionFaults(check, options, whose)
  if (errors.length > 0) throw new TypeError(errors.join('; '))
  return options
}

export const isSignal: Check<AbortSignal> = worded('an AbortSignal', isAbortSignal)

/** An elapsed timeout (zero or negative) is valid: a free lock is still granted. */
export const isTimeLeft: Check<number> = worded(
  'a number of ms',
  (value) => typeof value === 'number' && !Number.isNaN(value),
)

/** Throws `TypeError` when the options are not an object, as in `acquire('order/42', 'PR')`. */
export function assertObject(options: unknown, whose: string, example: string): void {
  if (typeof options === 'object' && options !== null) return
  throw new TypeError(`the options of ${whose} must be an object, such as { ${example} }`)
}

/** Throws `TypeError` for anything else, such as the `AbortController` itself. */
export function assertSignal(signal: AbortSignal | undefined): void {
  if (signal === undefined || isAbortSignal(signal)) return
  throw new TypeError('the signal must be an AbortSignal, such as `controller.signal`')
}

/** Throws `TypeError` for a callback that is no function. */
export function assertCallback(name: string, callback: unknown): void {
  if (callback === undefined || typeof callback === 'function') return
  throw new TypeError(`${name} must be a function`)
}

/** Duck-typed, because a signal from another realm, such as a test environment, fails `instanceof`. */
function isAbortSignal(value: unknown): boolean {
  return typeof value === 'object' && value !== null && 'throwIfAborted' in value
}

/** Turns an exception into a rejection. An `async` function would, too, but doubles the memory of a call that waits. */
export function rejecting<Result>(call: () => Promise<Result>): Promise<Result> {
  try {
    return call()
  } catch (error) {
    return Promise.reject(error)
  }
}
