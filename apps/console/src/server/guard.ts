/**
 * Authorises requests. Other users of the host can connect to loopback, as can any page in the user's
 * browser, so every path starts with a secret. A cookie would not do, because browsers send it to all ports
 * of a host.
 */
import { createHash, timingSafeEqual } from 'node:crypto'
import type { IncomingMessage } from 'node:http'

export interface Refusal {
  readonly status: number
  readonly text: string
}

/**
 * Any port is allowed, because `ssh -L` may have changed it. Checking the host name defeats DNS rebinding.
 */
const LOOPBACK = /^(127\.0\.0\.1|localhost|\[::1\])(:\d+)?$/

export function refusalOf(request: IncomingMessage, secret: string): Refusal | undefined {
  const { method, url = '', headers } = request
  const { host = '', origin = `http://${host}`, 'sec-fetch-site': site = 'none' } = headers
  const isOwn = LOOPBACK.test(host) && origin === `http://${host}`
  if (!isOwn || !['none', 'same-origin'].includes(site)) {
    return {
      status: 403,
      text: 'No other page may open the console. Paste its address into the address bar.',
    }
  }
  if (!timingSafeEqual(digestOf(url.split('/')[1] ?? ''), digestOf(secret))) {
    return {
      status: 403,
      text: 'Open the whole address that holdfast console has printed. Each start has a new one.',
    }
  }
  return method === 'GET' ? undefined : { status: 405, text: 'The console only reads.' }
}

function digestOf(text: string): Buffer {
  return createHash('sha256').update(text).digest()
}
