/** Turns what went wrong at a socket into a `TransportError` that names the cause. */
import { TransportError } from '../errors.ts'

/** Besides 5xx: a proxy has no route while no node is ready, has waited too long, or limits the rate of requests. */
const TRANSIENT_STATUSES = [404, 408, 421, 425, 429]
/** How many characters of untrusted remote text an error shows. */
export const SHOWN_MAX = 200

/**
 * The error for a refusal with an HTTP status, which `answer` describes. The code is `unreachable` when a
 * retry may help: the listener is full, or a proxy cannot reach it.
 */
export function failureOfStatus(
  address: string,
  status: number,
  answer: string,
  cause: string,
): TransportError {
  const isTransient = status >= 500 || TRANSIENT_STATUSES.includes(status)
  const shown = cause.slice(0, SHOWN_MAX).replace(/[^\x20-\x7e]+/g, ' ')
  const detail = `the other side answered with ${answer}: ${shown}`
  return new TransportError(isTransient ? 'unreachable' : 'refused', address, detail)
}

/** The error for a connection that failed. Errors of the system have a code, and a malformed response is `refused`. */
export function failureOfConnection(address: string, cause: NodeJS.ErrnoException): TransportError {
  const isMalformed = cause.code === undefined || String(cause.code).startsWith('HPE_')
  // When a name has several addresses, Node.js gives the error of each, and no message of its own.
  const causes: readonly Error[] =
    'errors' in cause && Array.isArray(cause.errors) ? cause.errors : [cause]
  const detail = causes.map(({ message }) => message.trim()).join(', ')
  return new TransportError(isMalformed ? 'refused' : 'unreachable', address, detail, { cause })
}

export function failureOfListening(address: string, cause: Error): TransportError {
  return new TransportError('listen-failed', address, cause.message, { cause })
}
