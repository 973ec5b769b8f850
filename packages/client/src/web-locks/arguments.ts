/**
 * Reads the arguments of `request`. It converts them in the order of Web IDL. A wrong argument is a
 * `TypeError`. A combination that the specification forbids is a `NotSupportedError`.
 */
import { isSignal } from '../base/check-options.ts'

/** The modes of a web lock. */
export type LockMode = 'exclusive' | 'shared'

/** The options of `request`, as in browsers. */
export interface LockOptions {
  /** Default `exclusive`. */
  readonly mode?: LockMode
  /** Runs the callback with `null` instead of waiting. Default false. */
  readonly ifAvailable?: boolean
  /** Takes the lock from its current holders. Default false. */
  readonly steal?: boolean
  /** Ends the wait: the promise rejects with the signal's reason. */
  readonly signal?: AbortSignal
  /** Hides the wait from deadlock detection. Browsers ignore it. Default false. */
  readonly noDeadlockWait?: boolean
}

export interface LockRequest extends Required<Omit<LockOptions, 'signal'>> {
  readonly name: string
  readonly signal: AbortSignal | undefined
  readonly callback: (lock: unknown) => unknown
}

/**
 * Reads the arguments after the name: a callback, or options and a callback. Throws `TypeError`,
 * `NotSupportedError`, or the reason of an aborted signal.
 */
export function readRequest(givenName: unknown, others: readonly unknown[]): LockRequest {
  // A template converts like Web IDL: it throws for a symbol.
  const name = `${givenName}`
  const options = readOptions(others.length < 2 ? undefined : others[0])
  const callback = others.length < 2 ? others[0] : others[1]
  if (typeof callback !== 'function') {
    throw new TypeError('request needs a function to run under the lock, as its last argument')
  }
  const request = { name, ...options, callback: callback as LockRequest['callback'] }
  const problem = findUnsupported(request)
  if (problem !== undefined) throw new DOMException(problem, 'NotSupportedError')
  options.signal?.throwIfAborted()
  return request
}

function readOptions(given: unknown): Omit<LockRequest, 'name' | 'callback'> {
  const isObject = typeof given === 'object' || typeof given === 'function'
  if (given !== undefined && !isObject) throw new TypeError('the options of request are no object')
  const options = (given ?? {}) as Readonly<Record<keyof LockOptions, unknown>>
  // Web IDL reads the members in alphabetical order.
  const ifAvailable = Boolean(options.ifAvailable)
  const mode = readMode(options.mode)
  const noDeadlockWait = Boolean(options.noDeadlockWait)
  const { signal } = options
  if (signal !== undefined && !isSignal(signal)) {
    throw new TypeError('the signal of request is no AbortSignal')
  }
  return {
    ifAvailable,
    mode,
    noDeadlockWait,
    signal: signal as AbortSignal | undefined,
    steal: Boolean(options.steal),
  }
}

function readMode(given: unknown): LockMode {
  const mode = given === undefined ? 'exclusive' : `${given}`
  if (mode === 'exclusive' || mode === 'shared') return mode
  throw new TypeError(`the mode of request is "exclusive" or "shared", not "${mode}"`)
}

function findUnsupported({
  name,
  mode,
  ifAvailable,
  steal,
  signal,
}: LockRequest): string | undefined {
  if (name.startsWith('-')) return 'a name must not begin with "-"'
  if (steal && ifAvailable) return 'steal does not go with ifAvailable'
  if (steal && mode !== 'exclusive') return 'steal needs the mode "exclusive"'
  if (signal !== undefined && steal) return 'signal does not go with steal'
  if (signal !== undefined && ifAvailable) return 'signal does not go with ifAvailable'
  return undefined
}
