/** Turns what went wrong in a dial into a `TransportError` that names the cause. */
import type { IncomingMessage } from 'node:http'
import type { TransportError } from '@holdfast/transport'
import { failureOfStatus, SHOWN_MAX } from '@holdfast/transport/internal/sockets'

/** The error for a response that neither upgrades nor challenges. */
export async function failureOfResponse(
  address: string,
  response: IncomingMessage,
): Promise<TransportError> {
  const { statusCode: status = 0 } = response
  const cause = (await reasonIn(response)) || guessCause(response)
  return failureOfStatus(address, status, `HTTP status ${status}`, cause)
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
