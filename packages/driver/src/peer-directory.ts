import type { Instant, NodeName } from '@holdfast/primitives'
import type { Channel } from '@holdfast/transport'
import type { Packet } from '@holdfast/transport/internal'
import type { Cancel } from './clock.ts'
import { Peer } from './peer.ts'
import { IDLE_SWEEP_MS, PEER_LIMITS, type PeerLimits, SWEEP_MS } from './peer-limits.ts'
import type { PeerDirectoryOptions } from './peer-options.ts'

/** The peer that a packet is for. */
export interface PeerAddress {
  readonly node: NodeName
  /** The address to dial. Equal to `node` when no address is known: then only the peer can dial. */
  readonly address: string
}

/**
 * The pool of peer connections; unrelated to the lock directory. The first packet to a peer adds and dials
 * it, regular packets keep its channel, and a peer that gets none is forgotten. Packets are datagrams: one
 * that cannot be sent now is dropped.
 */
export interface PeerDirectory {
  /** Sends a packet, which may get lost. Dials the peer first when it has no channel. */
  send(to: PeerAddress, packet: Packet): void
  /** Adds a channel that a peer has opened. Not for channels of clients. */
  accept(channel: Channel): void
  /** Peers with an open channel, sorted by name. */
  connected(): readonly NodeName[]
  /** Changes limits from now on, for known peers too. */
  adjust(limits: Partial<PeerLimits>): void
  /** Closes all channels, and dials no peer any more. */
  close(): void
}

/** Creates a directory without any channel. It dials a peer when there is something to send. */
export function createPeerDirectory(options: PeerDirectoryOptions): PeerDirectory {
  return new Directory(options)
}

class Directory implements PeerDirectory {
  readonly #options: PeerDirectoryOptions
  readonly #limits: PeerLimits
  readonly #peers = new Map<NodeName, Peer>()
  #cancelSweep: Cancel | undefined
  #sweepDue: Instant = 0
  #closed = false

  constructor(options: PeerDirectoryOptions) {
    this.#options = options
    this.#limits = { ...PEER_LIMITS, ...options.limits }
  }

  /** Sends a packet, which may get lost. Dials the peer first when it has no channel. */
  send(to: PeerAddress, packet: Packet): void {
    this.#peer(to.node)?.send(to.address, packet)
  }

  accept(channel: Channel): void {
    const peer = this.#peer(channel.remote.node)
    if (peer === undefined) channel.close('no more peers are taken')
    else peer.adopt(channel)
  }

  connected(): readonly NodeName[] {
    const open = [...this.#peers].filter(([, peer]) => peer.isConnected())
    return open.map(([node]) => node).sort()
  }

  adjust(limits: Partial<PeerLimits>): void {
    // All peers share this object.
    Object.assign(this.#limits, limits)
  }

  close(): void {
    this.#closed = true
    this.#cancelSweep?.()
    for (const peer of this.#peers.values()) peer.close('this node stops')
    this.#peers.clear()
  }

  #peer(node: NodeName): Peer | undefined {
    if (this.#closed) return undefined
    const known = this.#peers.get(node)
    if (known !== undefined) return known
    if (this.#peers.size >= this.#limits.peersMax) return undefined
    const peer = new Peer({ ...this.#options, node, limits: this.#limits })
    this.#peers.set(node, peer)
    if (this.#cancelSweep === undefined) this.#sweepLater()
    return peer
  }

  #sweepLater(): void {
    const { clock } = this.#options
    const now = clock.now()
    const idleMs = Math.min(IDLE_SWEEP_MS, this.#limits.redialMs, this.#limits.silenceMs)
    const isIdle = [...this.#peers.values()].every((peer) => peer.isHealthyUntil(now + idleMs))
    const pauseMs = Math.max(SWEEP_MS, isIdle ? idleMs : 0)
    this.#sweepDue = now + pauseMs
    this.#cancelSweep = clock.after(pauseMs, () => clock.soon(() => this.#sweep()))
  }

  /**
   * Runs after the sockets were read, so an answer buffered there counts. A late run means that this process
   * has stalled, and silence during a stall is not held against the peers.
   */
  #sweep(): void {
    this.#cancelSweep = undefined
    if (this.#closed) return
    const now = this.#options.clock.now()
    const hasStalled = now - this.#sweepDue > this.#limits.silenceMs / 4
    for (const [node, peer] of this.#peers) {
      if (hasStalled) peer.resetSilence(now)
      peer.sweep(now)
      if (peer.isForgotten(now)) this.#peers.delete(node)
    }
    if (this.#peers.size > 0) this.#sweepLater()
  }
}
