/** Addresses of nodes as people write them. */
import { readList } from '@holdfast/primitives'
import { isLoopback } from '@holdfast/transport-ws'

const PORT = 7_400

/**
 * Completes addresses, given as a list or as one text with commas or spaces: `localhost`, `n1:7401`, `[::1]:7400`,
 * `wss://gateway.example.org/locks`. An address without a scheme gets `ws` on this machine and `wss` elsewhere, and port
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
  if (/^\w+:\/\//.test(given))
    return given.replace(/^(?:http|ws)(s?):/i, (_, s: string) => (s === '' ? 'ws:' : 'wss:'))
  const [, place = '', path = ''] = /^([^/]*)(.*)$/s.exec(given) ?? []
  const typed = place.replace(/^:?(\d+)$/, 'localhost:$1')
  // An IPv6 address without brackets has no port: its last part would look like one.
  const [, host = `[${typed}]`, port = PORT] = /^(\[[^\]]+\]|[\w.-]+)(?::(\d+))?$/.exec(typed) ?? []
  const address = `${isLoopback(host) ? 'ws' : 'wss'}://${host}:${port}${path === '/' ? '' : path}`
  return URL.canParse(address) ? address : given
}
