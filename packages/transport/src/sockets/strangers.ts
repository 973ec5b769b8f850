import type { Socket } from 'node:net'
import type { Millis } from '@holdfast/primitives'
import { Queue, type Queued } from '@holdfast/primitives/internal'
import { waitByTimer } from '../adapter/wait.ts'
import { networkOf } from './network.ts'

export interface StrangersOptions {
  readonly strangersMax: number
  readonly perNetworkMax?: number | undefined
  readonly patienceMs: Millis
  readonly onRefusal: (from: string, reason: string) => void
}

interface Stranger extends Queued<Stranger> {
  readonly socket: Socket
  readonly network: string
  readonly stopWaiting: () => void
  isTrusted: boolean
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
  readonly #strangers = new Map<string | Socket, Stranger>()
  /** Unauthenticated connections by network, oldest first. */
  readonly #crowds = new Map<string, Queue<Stranger>>()
  #crowded = 0

  constructor(options: StrangersOptions) {
    this.#options = options
  }

  admit(socket: Socket): void {
    const { strangersMax, perNetworkMax = Number.POSITIVE_INFINITY, patienceMs } = this.#options
    const key = keyOf(socket)
    const network = networkOf(addressOf(socket))
    if ((this.#crowds.get(network)?.size ?? 0) >= perNetworkMax) {
      this.#cut(socket, 'too many connections without a handshake from this address')
      return
    }
    const stopWaiting = waitByTimer(patienceMs, () =>
      this.#cut(socket, `no handshake within ${patienceMs} ms`),
    )
    const stranger = {
      socket,
      network,
      stopWaiting,
      isTrusted: false,
      before: undefined,
      behind: undefined,
    }
    // An earlier connection from the same port has ended, and its end is not reported yet.
    this.#forget(key)
    this.#strangers.set(key, stranger)
    this.#enter(stranger)
    socket.once('close', () => {
      if (this.#strangers.get(key) === stranger) this.#forget(key)
    })
    if (this.#crowded > strangersMax) this.#makeRoom()
  }

  /** Marks a connection as authenticated. It can no longer be evicted, but its deadline still applies. */
  trust(socket: Socket): void {
    const stranger = this.#strangers.get(keyOf(socket))
    if (stranger !== undefined) this.#leave(stranger)
  }

  /** Stops tracking a connection whose handshake is complete. */
  settle(socket: Socket): void {
    this.#forget(keyOf(socket))
  }

  /** Closes all connections that are still in their handshake. */
  close(): void {
    for (const { socket } of this.#strangers.values()) socket.destroy()
  }

  #enter(stranger: Stranger): void {
    const crowd = this.#crowds.get(stranger.network) ?? new Queue<Stranger>()
    this.#crowds.set(stranger.network, crowd)
    crowd.addLast(stranger)
    this.#crowded += 1
  }

  #leave(stranger: Stranger): void {
    if (stranger.isTrusted) return
    stranger.isTrusted = true
    const crowd = this.#crowds.get(stranger.network)
    crowd?.remove(stranger)
    if (crowd?.size === 0) this.#crowds.delete(stranger.network)
    this.#crowded -= 1
  }

  #forget(key: string | Socket): void {
    const stranger = this.#strangers.get(key)
    if (stranger === undefined) return
    this.#strangers.delete(key)
    stranger.stopWaiting()
    this.#leave(stranger)
  }

  #makeRoom(): void {
    let largest: Queue<Stranger> | undefined
    for (const crowd of this.#crowds.values()) {
      if (crowd.size > (largest?.size ?? 0)) largest = crowd
    }
    const longest = largest?.first
    if (longest === undefined) return
    this.#leave(longest)
    this.#cut(longest.socket, 'too many connections without a handshake')
  }

  #cut(socket: Socket, reason: string): void {
    this.#options.onRefusal(addressOf(socket), reason)
    socket.destroy()
  }
}
