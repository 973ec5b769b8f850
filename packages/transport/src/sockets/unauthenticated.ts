/** The connections of a listener that have not authenticated yet. Apart from `admission.ts`, whose public types must not need those of Node.js. */
import { isIPv6, type Socket } from 'node:net'
import type { Millis } from '@holdfast/primitives'
import { Queue, type Queued } from '@holdfast/primitives/internal'
import { waitByTimer } from '../adapter/wait.ts'

const MAPPED = '::ffff:'

/**
 * The network of an address, as a key. For IPv4 that is the address itself. An IPv6 host may use any of the
 * last 64 bits, so only the first 64 count.
 */
export function networkOf(address: string): string {
  // A socket that listens for both families shows IPv4 addresses in this form.
  if (address.startsWith(MAPPED) && address.includes('.')) return address.slice(MAPPED.length)
  if (!isIPv6(address)) return address
  const [head = '', tail] = address.split('::')
  const groups = head === '' ? [] : head.split(':')
  // `::` stands for missing zeros. The part behind it may reach into the first 64 bits.
  const behind = tail === undefined || tail === '' ? [] : tail.split(':')
  while (tail !== undefined && groups.length + behind.length < 8) groups.push('0')
  return `${[...groups, ...behind].slice(0, 4).join(':')}::/64`
}

export interface StrangersOptions {
  readonly strangersMax: number
  readonly patienceMs: Millis
  readonly onRefusal: (from: string, reason: string) => void
}

interface PendingConnection extends Queued<PendingConnection> {
  readonly socket: Socket
  readonly network: string
  readonly stopWaiting: () => void
  isAuthenticated: boolean
}

export function addressOf(socket: Socket): string {
  return socket.remoteAddress ?? 'unknown'
}

/**
 * Names a connection by its other end. Over TLS one connection has two socket objects: the accepted one, and
 * the one that requests come from. The other end of a Unix socket has no name.
 */
function keyOf(socket: Socket): string | Socket {
  return socket.remotePort === undefined ? socket : `${addressOf(socket)} ${socket.remotePort}`
}

/**
 * Limits the number and the lifetime of connections that have not completed their handshake. The timeout runs
 * from `accept`, so one deadline covers a silent connection, a slow TLS handshake, a slow header and a
 * missing hello.
 *
 * A new connection is always accepted. When there are too many, the listener closes the oldest one of the
 * network that has the most. So a client that authenticates promptly gets through any flood of silent
 * connections, and one network cannot displace the others.
 */
export class Strangers {
  readonly #options: StrangersOptions
  readonly #pending = new Map<string | Socket, PendingConnection>()
  /** Unauthenticated connections by network, oldest first. */
  readonly #byNetwork = new Map<string, Queue<PendingConnection>>()
  #unauthenticatedCount = 0

  constructor(options: StrangersOptions) {
    this.#options = options
  }

  admit(socket: Socket): void {
    const { strangersMax, patienceMs } = this.#options
    const key = keyOf(socket)
    const network = networkOf(addressOf(socket))
    const stopWaiting = waitByTimer(patienceMs, () =>
      this.#refuse(socket, `no handshake within ${patienceMs} ms`),
    )
    const pending = {
      socket,
      network,
      stopWaiting,
      isAuthenticated: false,
      before: undefined,
      behind: undefined,
    }
    // An earlier connection from the same port has ended, and its end is not reported yet.
    this.#forget(key)
    this.#pending.set(key, pending)
    this.#enter(pending)
    socket.once('close', () => {
      if (this.#pending.get(key) === pending) this.#forget(key)
    })
    if (this.#unauthenticatedCount > strangersMax) this.#evictOne()
  }

  /** Marks a connection as authenticated. It can no longer be evicted, but its deadline still applies. */
  trust(socket: Socket): void {
    const pending = this.#pending.get(keyOf(socket))
    if (pending !== undefined) this.#leave(pending)
  }

  /** Stops tracking a connection whose handshake is complete. */
  settle(socket: Socket): void {
    this.#forget(keyOf(socket))
  }

  /** Closes all connections that are still in their handshake. */
  close(): void {
    for (const { socket } of this.#pending.values()) socket.destroy()
  }

  #enter(pending: PendingConnection): void {
    const queue = this.#byNetwork.getOrInsertComputed(
      pending.network,
      () => new Queue<PendingConnection>(),
    )
    queue.addLast(pending)
    this.#unauthenticatedCount += 1
  }

  #leave(pending: PendingConnection): void {
    if (pending.isAuthenticated) return
    pending.isAuthenticated = true
    const queue = this.#byNetwork.get(pending.network)
    queue?.remove(pending)
    if (queue?.size === 0) this.#byNetwork.delete(pending.network)
    this.#unauthenticatedCount -= 1
  }

  #forget(key: string | Socket): void {
    const pending = this.#pending.get(key)
    if (pending === undefined) return
    this.#pending.delete(key)
    pending.stopWaiting()
    this.#leave(pending)
  }

  #evictOne(): void {
    let largest: Queue<PendingConnection> | undefined
    for (const queue of this.#byNetwork.values()) {
      if (queue.size > (largest?.size ?? 0)) largest = queue
    }
    const longest = largest?.first
    if (longest === undefined) return
    this.#leave(longest)
    this.#refuse(longest.socket, 'too many connections without a handshake')
  }

  #refuse(socket: Socket, reason: string): void {
    this.#options.onRefusal(addressOf(socket), reason)
    socket.destroy()
  }
}
