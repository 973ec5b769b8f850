/** The default node name and advertised address of a process. */
import { randomBytes } from 'node:crypto'
import { createSocket } from 'node:dgram'
import { lookup } from 'node:dns/promises'
import { once } from 'node:events'
import { hostname, networkInterfaces } from 'node:os'
import type { Store } from '../store.ts'

const LOOPBACK = '127.0.0.1'

/** The host name with a random suffix, because a host may run many processes. */
export function defaultName(): string {
  const [machine = ''] = hostname().split('.')
  return `${machine.replace(/[^\w-]/g, '-').slice(0, 57) || 'node'}-${randomBytes(3).toString('hex')}`
}

/** True for a host that stands for all addresses of the machine. */
export function isWildcard(host: string): boolean {
  return host === '0.0.0.0' || host === '::'
}

/**
 * The host at which other members reach this process: the given one, or else the address from which this machine
 * reaches the store. A store on this machine so keeps the cluster on loopback, unless a wildcard is given.
 */
export async function reachableHost(store: Store, given: string | undefined): Promise<string> {
  if (given !== undefined && !isWildcard(given)) return given
  const toward =
    store.host === undefined
      ? LOOPBACK
      : await addressToward(store.host).catch(firstExternalAddress)
  const isLocal = toward.startsWith('127.') || toward === '::1'
  if (!isLocal) return toward
  return given === undefined ? LOOPBACK : firstExternalAddress()
}

/** A connected UDP socket shows which address the system would send from. It sends nothing. */
async function addressToward(host: string): Promise<string> {
  const { address, family } = await lookup(host, { order: 'ipv4first' })
  const socket = createSocket(family === 6 ? 'udp6' : 'udp4')
  try {
    socket.connect(9, address)
    await once(socket, 'connect')
    return socket.address().address
  } finally {
    socket.close()
  }
}

function firstExternalAddress(): string {
  const all = Object.values(networkInterfaces()).flatMap((addresses) => addresses ?? [])
  const outer = all.filter(({ internal, scopeid }) => !internal && !scopeid)
  return (outer.find(({ family }) => family === 'IPv4') ?? outer[0])?.address ?? LOOPBACK
}
