/** Turns what went wrong in a dial into a `TransportError` that names the cause. */
import type { IncomingMessage } from 'node:http'
import { TransportError } from '@holdfast/transport'

/** Besides 5xx: a proxy has waited too long for the request, or limits the rate of requests. */
const PASSING_STATUSES = [408, 429]
/** How many characters of a stranger's text an error shows. */
const SHOWN_MAX = 200

/**
 * The error for a response that neither upgrades nor challenges. It is `unreachable` when waiting may help: the
 * listener is full, or a proxy cannot reach it.
 */
export async function failureOfResponse(
  address: string,
  response: IncomingMessage,
): Promise<TransportError> {
  const { statusCode: status = 0 } = response
  const mayPass = status >= 500 || PASSING_STATUSES.includes(status)
  const cause = shown((await reasonIn(response)) || guessCause(response))
  const detail = `the other side answered with HTTP status ${status}: ${cause}`
  return new TransportError(mayPass ? 'unreachable' : 'refused', address, detail)
}

/** A listener gives its reason as a short plain text. The error page of a proxy is HTML. */
async function reasonIn(response: IncomingMessage): Promise<string> {
  if (response.headers['content-type']?.startsWith('text/plain') !== true) return ''
  let reason = ''
  try {
    for await (const bytes of response) {
      reason += String(bytes)
      if (reason.length >= SHOWN_MAX) break
    }
  } catch {
    // The status tells enough when the rest of the response is lost.
  }
  return reason.trim()
}

function guessCause({ statusCode = 0, headers }: IncomingMessage): string {
  if (headers.location !== undefined) return `it redirects to ${headers.location}`
  if (statusCode === 101)
    return 'this runtime cannot open a WebSocket: use Node.js, or Bun from 1.5'
  if (statusCode === 426) return 'a proxy must pass on the headers Upgrade and Connection'
  if (statusCode >= 500) return 'no node answers behind the proxy'
  return 'the program that listens there is no node, or a proxy does not pass this request on'
}

function shown(text: string): string {
  return text.slice(0, SHOWN_MAX).replace(/[^\x20-\x7e]+/g, ' ')
}

/** The error for a connection that failed. Errors of the system have a code, and a malformed response is `refused`. */
export function failureOfConnection(address: string, cause: NodeJS.ErrnoException): TransportError {
  const isMalformed = cause.code === undefined || String(cause.code).startsWith('HPE_')
  // When a name has several addresses, Node.js gives the error of each, and no message of its own.
  const causes: readonly Error[] = cause instanceof AggregateError ? cause.errors : [cause]
  const detail = causes.map(({ message }) => message.trim()).join(', ')
  return new TransportError(isMalformed ? 'refused' : 'unreachable', address, detail, { cause })
}
