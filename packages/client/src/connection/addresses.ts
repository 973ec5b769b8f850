/** Addresses of nodes as people write them. */
import { readList } from '@holdfast/primitives'
import { socketPathOf } from '@holdfast/transport/sockets'
import { isLoopback } from '@holdfast/transport-ws'

const PORT = 7_400

/**
 * Completes addresses, given as a list or as one text with commas or spaces: `localhost`, `n1:7401`, `[::1]:7400`,
 * `wss://gateway.example.org/locks`, `tls://n1`, `unix:/run/holdfast.sock`. An address without a scheme gets `ws` on this machine and `wss` elsewhere, and port
 * 7400 if it has none. What is no address stays as it is.
 */
export function readAddresses(given: string | readonly string[]): readonly string[] {
  const typed = typeof given === 'string' ? readList(given) : given
  if (!Array.isArray(typed) || !typed.every((one) => typeof one === 'string')) {
    throw new TypeError('addresses are a text such as "localhost:7400", or a list of such texts')
  }
  return typed
    .map((one) => one.trim())
    .filter((one) => one !== '')
    .map(completed)
}

function completed(given: string): string {
  if (/^unix:\//i.test(given)) return `unix:${given.slice('unix:'.length).replace(/^\/\/\//, '/')}`
  const [, scheme, plain, itsPort = PORT] =
    /^(tcp|tls):\/\/(\[[^\]]+\]|[\w.-]+)(?::(\d+))?\/?$/i.exec(given) ?? []
  if (scheme !== undefined) return `${scheme.toLowerCase()}://${plain}:${itsPort}`
  if (/^\w+:\/\//.test(given))
    return given.replace(/^(?:http|ws)(s?):/i, (_, s: string) => (s === '' ? 'ws:' : 'wss:'))
  const [, place = '', path = ''] = /^([^/]*)(.*)$/s.exec(given) ?? []
  const typed = place.replace(/^:?(\d+)$/, 'localhost:$1')
  // An IPv6 address without brackets has no port: its last part would look like one.
  const [, host = `[${typed}]`, port = PORT] = /^(\[[^\]]+\]|[\w.-]+)(?::(\d+))?$/.exec(typed) ?? []
  const address = `${isLoopback(host) ? 'ws' : 'wss'}://${host}:${port}${path === '/' ? '' : path}`
  return URL.canParse(address) ? address : given
}

/** True for an address that a client can dial. */
export function isAddress(address: string): boolean {
  const url = URL.parse(address)
  if (url?.protocol === 'unix:') return socketPathOf(address) !== undefined
  return (
    url !== null && /^(wss?|tcp|tls):$/.test(url.protocol) && url.hash === '' && url.username === ''
  )
}

/** True for an address on this machine. */
export function isHere(address: string | { readonly href: string }): boolean {
  const { protocol, hostname } = new URL(typeof address === 'string' ? address : address.href)
  return protocol === 'unix:' || isLoopback(hostname)
}
