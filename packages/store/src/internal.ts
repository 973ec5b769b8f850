/**
 * What only the sibling packages need. It may change with any release.
 * @module
 */
import { X509Certificate } from 'node:crypto'
import type { Agent } from 'node:http'
import { isIPv6 } from 'node:net'
import type { Duplex } from 'node:stream'
import tls, { type PeerCertificate } from 'node:tls'
import { StoreSetupError } from './store.ts'

export { lookupOf, waitByTimer } from '@holdfast/transport/internal'
export { followFiles, readSmallFile } from './files.ts'
export { hasRows, type Portable, portable, portableOf, type StoreSpec } from './portable.ts'

/**
 * Throws `StoreSetupError` for a file that is truncated or has no certificate. `file` names it in the
 * message.
 */
export function certificateIn(text: string, file: string): X509Certificate {
  return orRefuse(`${file} has no whole certificate in PEM form`, () => {
    if (text.lastIndexOf('-----END') < text.lastIndexOf('-----BEGIN')) throw new Error('truncated')
    return new X509Certificate(text)
  })
}

/** As in Node.js, of which 26.4 and 26.5 match no IPv6 address (nodejs/node#64144). */
export function checkServerIdentity(host: string, cert: PeerCertificate): Error | undefined {
  const hasAddress = isIPv6(host) && new X509Certificate(cert.raw).checkIP(host) !== undefined
  return hasAddress ? undefined : tls.checkServerIdentity(host, cert)
}

/** Makes an agent wait for the current TLS options before each new connection. */
export function connectWith(agent: Agent, optionsOf: () => Promise<object>): void {
  const connect = agent.createConnection.bind(agent)
  agent.createConnection = (target, done) =>
    void optionsOf()
      .then((options) => connect(Object.assign({ checkServerIdentity }, target, options)))
      .then((socket) => done?.(null, socket as Duplex), done as (error: Error) => void)
}

/** Runs an operation on a file named in a URL, and wraps its error in a `StoreSetupError`. */
export function orRefuse<Result>(problem: string, attempt: () => Result): Result {
  try {
    return attempt()
  } catch (cause) {
    const { code, message } = cause as NodeJS.ErrnoException
    throw new StoreSetupError(`${problem} (${code ?? message}): fix the file or the URL`, {
      cause,
    })
  }
}

/** Throws `StoreSetupError` for an unknown option, which would silently lead to another record and another cluster. */
export function checkStoreOptions(call: string, given: unknown, known: readonly string[]): void {
  // `urls.map(etcd)` passes an index.
  if (given === undefined || typeof given === 'number') return
  if (typeof given !== 'object' || given === null)
    throw new StoreSetupError(`the options of ${call} must be an object`)
  const unknown = Object.keys(given).find((name) => !known.includes(name))
  const advice = known.length > 0 ? `use ${known.join(', ')}` : 'it takes one argument'
  if (unknown !== undefined)
    throw new StoreSetupError(`${unknown} is no option of ${call}: ${advice}`)
}
