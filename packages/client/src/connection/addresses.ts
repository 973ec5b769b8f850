/** Parses and normalizes node addresses as users write them. */
import { existsSync, statSync } from 'node:fs'
import { readList } from '@holdfast/primitives/internal'
import { socketPathOf } from '@holdfast/transport/internal/sockets'
import { isLoopback } from '@holdfast/transport-ws/internal'

const PORT = 7_400

/**
 * Normalizes addresses, given as an array or as one string separated by commas or spaces: `localhost`,
 * `n1:7401`, `[::1]:7400`, `wss://gateway.example.org/locks`, `tls://n1`, `unix:/run/holdfast.sock`. An
 * address without a scheme gets `ws` on this machine and `wss` elsewhere, and port 7400 if it has none. A
 * socket path may contain spaces, also as `%20`. Invalid entries are returned unchanged, and so are
 * those of a custom transport.
 */
export function readAddresses(
  given: string | readonly string[],
  isCustom = false,
): readonly string[] {
  const typed = typeof given === 'string' ? split(given) : given
  if (!Array.isArray(typed) || !typed.every((one) => typeof one === 'string')) {
    throw new TypeError('addresses are a text such as "localhost:7400", or a list of such texts')
  }
  const entries = typed.map((one) => one.trim()).filter((one) => one !== '')
  if (isCustom) return entries
  const isElsewhere = (address: string): boolean => isAddress(address) && !isLocalAddress(address)
  // In `n1:7400,7401` the number may be a port of n1 or of this machine.
  const isStrayPort = (entry: string, at: number): boolean =>
    /^:?\d+$/.test(entry) && entries.slice(0, at).map(completed).some(isElsewhere)
  return entries.map((entry, at) => (isStrayPort(entry, at) ? entry : completed(entry)))
}

const SOCKET_NAME = /\.sock(et)?$/i
/** An entry with a scheme, a port or a numeric IP address, or `localhost`. */
const SURELY_ADDRESS = /^["'[]*(\w*:|[\w.-]+:\d|localhost\b|\d+\.\d+\.\d+\.\d+)/i

/** A space is part of a socket path if the path continues after it and no address follows. */
function split(text: string): readonly string[] {
  const hasSeparators = /[,;"']/.test(text)
  // NUL cannot occur in a path, so it serves as a placeholder for spaces while the list is split.
  const join = (before: string, entry: string, at: number, entries: readonly string[]): string => {
    const path = /unix:(\/\S*[^\s'])$/i.exec(before)?.[1]?.replaceAll('\0', ' ')
    const mayContinue = path !== undefined && !isSocket(path) && !SURELY_ADDRESS.test(entry.trim())
    const continues = mayContinue && (hasSeparators || continuesPath(path, entries.slice(at)))
    return before + (continues ? entry.replaceAll(' ', '\0') : entry)
  }
  const kept = text.replace(/\bunix:\/[^,;"\r\n]*[^,;"\s]/gi, (rest) =>
    rest.split(/(?<=\S)(?= )/).reduce(join),
  )
  return readList(kept).map((one) => one.replaceAll('\0', ' '))
}

/**
 * True if the next entries extend the path to another directory or to a socket. Otherwise they may be host
 * names.
 */
function continuesPath(path: string, entries: readonly string[]): boolean {
  let more = ''
  for (const entry of entries) {
    if (entry.includes(':')) return false
    more += entry
    if (entry.includes('/') || isSocket(path + more)) return true
  }
  return false
}

function isSocket(path: string): boolean {
  return SOCKET_NAME.test(path) || (existsSync(path) && statSync(path).isSocket())
}

function completed(given: string): string {
  if (/^unix:\//i.test(given)) return `unix:${given.slice('unix:'.length).replace(/^\/\/\//, '/')}`
  const [, scheme, plain, itsPort = PORT] =
    /^(tcp|tls):\/\/(\[[^\]]+\]|[\w.-]+)(?::(\d+))?\/?$/i.exec(given) ?? []
  if (scheme !== undefined) return `${scheme}://${plain}:${itsPort}`.toLowerCase()
  if (/^\w+:\/\//.test(given))
    return given.replace(/^(?:http|ws)(s?):/i, (_, s: string) => (s === '' ? 'ws:' : 'wss:'))
  const [, hostAndPort = '', path = ''] = /^([^/]*)(.*)$/s.exec(given) ?? []
  const typed = hostAndPort.replace(/^:?(\d+)$/, 'localhost:$1')
  // An IPv6 address without brackets has no port: its last part would look like one.
  const [, host = `[${typed}]`, port = PORT] = /^(\[[^\]]+\]|[\w.-]+)(?::(\d+))?$/.exec(typed) ?? []
  const address = `${isLoopback(host) ? 'ws' : 'wss'}://${host}:${port}${path === '/' ? '' : path}`
  return isAddress(address) && !MISTYPED.test(given) ? address : given
}

/** What would pass for a host: a file without `unix:`, a scheme without its colon, and `::1` with a port but no brackets. */
const MISTYPED = /^\.|^[^:]*\.sock(et)?$|^\w+\/\/|^::1:\d+$/i

/** True for an address that a client can dial. */
export function isAddress(address: string): boolean {
  const url = URL.parse(address)
  if (url?.protocol === 'unix:') return socketPathOf(address) !== undefined
  if (url === null || url.hostname === '' || !/^(wss?|tcp|tls):$/.test(url.protocol)) return false
  const hasSecond = /[,;]\w+:\/\//.test(address)
  return `${url.hash}${url.username}${url.password}` === '' && !hasSecond && !hasOddNumbers(address)
}

/** The system reads `10.0.0.010` as 10.0.0.8, and `10.0.1` as 10.0.0.1. */
function hasOddNumbers(address: string): boolean {
  const typed = /^\w+:\/\/([\d.]+)(?:[:/?]|$)/.exec(address)?.[1]
  if (typed === undefined) return false
  const read = URL.parse(`ws://${typed}`)?.hostname ?? ''
  return read !== typed.split('.').map(Number).join('.') && !isLoopback(read)
}

/** True for an address on this machine. */
export function isLocalAddress(address: string | { readonly href: string }): boolean {
  const { protocol, hostname } = new URL(typeof address === 'string' ? address : address.href)
  return protocol === 'unix:' || isLoopback(hostname)
}
