import type { Instant, NodeName } from '@holdfast/primitives'
import { messageOf } from '@holdfast/primitives/internal'
import { type Channel, TransportError } from '@holdfast/transport'
import type { Packet } from '@holdfast/transport/internal'
import { createPeerChannels, type PeerChannels } from './peer-channels.ts'
import type { PeerLimits } from './peer-limits.ts'
import type { PeerDirectoryOptions, PeerFact } from './peer-options.ts'

export interface PeerOptions extends PeerDirectoryOptions {
  readonly node: NodeName
  readonly limits: PeerLimits
}

/**
 * After so many bytes a channel waits for the next turn of the event loop. A socket may hand over megabytes at
 * once, and decoding this much takes a few milliseconds.
 */
const BYTES_IN_A_TURN = 32 * 1_024

/** A silent channel is closed after so many times `silenceMs`, unless a new one replaces it before. */
const SILENCES_MAX = 3

/** The channels to one peer, and the dial in progress. */
export class Peer {
  readonly #options: PeerOptions
  readonly #channels: PeerChannels
  #address: string | undefined
  #writtenAt: Instant
  #dial: AbortController | undefined
  #dialFrom: Instant
  /** The address that refused the last dial, and when it may be dialed again. Other addresses need not wait. */
  #refused: { readonly address: string; readonly until: Instant } | undefined
  /** The channels that are full. */
  readonly #held = new WeakSet<Channel>()
  /** An older channel to another incarnation with the peer's name, and when its last packet arrived. */
  #rival: { readonly channel: Channel; readonly heardAt: Instant } | undefined
  /** True while the open channels bring no answer. The peer may only have stalled, so they stay during the next dial. */
  #isSilent = false
  #bytesRead = 0
  #closed = false

  constructor(options: PeerOptions) {
    this.#options = options
    this.#channels = createPeerChannels(options.limits.channelsMax)
    this.#writtenAt = options.clock.now()
    this.#dialFrom = options.clock.now()
  }

  send(address: string, packet: Packet): void {
    const now = this.#options.clock.now()
    this.#address = address
    this.#writtenAt = now
    const channel = this.#channels.newest()
    if (channel === undefined) {
      this.#observe({ kind: 'dropped', node: this.#options.node, frames: 1 })
      this.#dialWhenDue(now)
      return
    }
    this.#channels.noteSent(now)
    this.#transmit(channel, packet)
    // A second process with the name of a member must not take its messages away. Membership decides between the two.
    const rival = this.#rival
    if (rival === undefined || rival.channel === channel) return
    if (now - rival.heardAt < this.#options.limits.silenceMs) this.#transmit(rival.channel, packet)
  }

  /**
   * Sends a packet. While a channel is full, only the datagrams are sent: heartbeats are small and must not be
   * late. Messages of a link would only wait in the queue, and the link repeats them when the queue is empty.
   */
  #transmit(channel: Channel, packet: Packet): void {
    const { codec, node } = this.#options
    const isHeld = this.#held.has(channel)
    const { frames, oversized } = codec.encode(isHeld ? { datagrams: packet.datagrams } : packet)
    for (const message of oversized) this.#observe({ kind: 'oversized', node, message })
    let dropped = isHeld && packet.link !== undefined ? 1 : 0
    for (const frame of frames) {
      const result = channel.send(frame)
      if (result === 'refused') dropped += 1
      if (result === 'full') this.#held.add(channel)
    }
    if (dropped > 0) this.#observe({ kind: 'dropped', node, frames: dropped })
  }

  adopt(channel: Channel): void {
    const { node, onUp } = this.#options
    if (this.#closed) {
      channel.close('this node stops')
      return
    }
    if (this.#isSilent) this.#closeSilent()
    this.#channels.add(channel)
    this.#observe({ kind: 'channel-opened', node, dialed: channel.dialed })
    channel.receive({
      onFrame: (frame) => this.#onFrame(channel, frame),
      onWritable: () => this.#onWritable(channel),
      onClose: (reason) => this.#onClose(channel, reason),
    })
    onUp(channel.remote)
  }

  #onFrame(channel: Channel, frame: Uint8Array): void {
    const { codec, node, onPacket } = this.#options
    if (this.#closed) return
    const decoded = codec.decode(frame)
    if (decoded.ok) {
      this.#channels.noteReceived()
      this.#isSilent = false
      const isRival = channel.remote.incarnation !== this.#channels.newest()?.remote.incarnation
      if (isRival) this.#rival = { channel, heardAt: this.#options.clock.now() }
      onPacket(channel.remote, decoded.value)
      this.#pace(channel, frame.length)
      return
    }
    this.#observe({ kind: 'bad-frame', node, reason: decoded.reason })
    this.#channels.remove(channel)
    channel.close(`a bad frame: ${decoded.reason}`)
  }

  #pace(channel: Channel, bytes: number): void {
    this.#bytesRead += bytes
    if (this.#bytesRead < BYTES_IN_A_TURN) return
    this.#bytesRead = 0
    channel.pause?.()
    this.#options.clock.soon(() => channel.resume?.())
  }

  #onWritable(channel: Channel): void {
    if (this.#held.delete(channel)) this.#options.onUp(channel.remote)
  }

  #onClose(channel: Channel, reason: string): void {
    const { node, clock } = this.#options
    this.#channels.remove(channel)
    if (this.#rival?.channel === channel) this.#rival = undefined
    this.#observe({ kind: 'channel-closed', node, reason })
    this.#dialWhenDue(clock.now())
  }

  /** Notices a silent peer, and dials when a dial is due. */
  sweep(now: Instant): void {
    const { limits, node } = this.#options
    if (!this.#isSilent && this.#channels.isSilentSince(now - limits.silenceMs)) {
      this.#observe({ kind: 'silent', node })
      this.#isSilent = true
      this.#dialFrom = now
    }
    if (this.#channels.isSilentSince(now - SILENCES_MAX * limits.silenceMs)) this.#closeSilent()
    this.#dialWhenDue(now)
  }

  #closeSilent(): void {
    this.#channels.close('the other side is silent')
    this.#isSilent = false
  }

  #dialWhenDue(now: Instant): void {
    const { limits, node } = this.#options
    const address = this.#address
    const wanted = now - this.#writtenAt < limits.forgetMs && !this.#closed
    const known = address !== undefined && address !== node
    if (!wanted || !known || now < this.#dialFrom) return
    if (address === this.#refused?.address && now < this.#refused.until) return
    if (this.#dial !== undefined || this.isConnected()) return
    this.#dialFrom = now + limits.redialMs
    void this.#dialNow(address)
  }

  /** Dials the peer. Never rejects: a failed dial is reported, and the next one is due soon. */
  async #dialNow(address: string): Promise<void> {
    const { transport, clock, limits, node } = this.#options
    const dial = new AbortController()
    this.#dial = dial
    const cancel = clock.after(limits.dialMs, () => {
      dial.abort(
        new TransportError('handshake-timeout', address, `no answer within ${limits.dialMs} ms`),
      )
    })
    try {
      this.adopt(await transport.dial({ address, node }, { signal: dial.signal }))
    } catch (error) {
      this.#onDialFailed(address, error)
    } finally {
      cancel()
      this.#dial = undefined
    }
  }

  #onDialFailed(address: string, error: unknown): void {
    const { clock, limits, node } = this.#options
    const reason = messageOf(error)
    const silent =
      TransportError.is(error) && ['unreachable', 'handshake-timeout'].includes(error.code)
    if (!silent) this.#refused = { address, until: clock.now() + limits.refusedRedialMs }
    if (!this.#closed) this.#observe({ kind: 'dial-failed', node, reason })
  }

  resetSilence(now: Instant): void {
    this.#channels.resetSilence(now)
  }

  isConnected(): boolean {
    return !this.#isSilent && this.#channels.newest() !== undefined
  }

  /** True when a channel is open, and cannot time out before that instant. */
  isHealthyUntil(at: Instant): boolean {
    return this.isConnected() && !this.#channels.isSilentSince(at - this.#options.limits.silenceMs)
  }

  /** True when no packet was sent for long, and no channel is open. */
  isForgotten(now: Instant): boolean {
    const { limits } = this.#options
    const idle = now - this.#writtenAt >= limits.forgetMs
    return idle && !this.isConnected() && this.#dial === undefined
  }

  close(reason: string): void {
    this.#closed = true
    this.#dial?.abort(new TransportError('closed', this.#address ?? '', reason))
    this.#channels.close(reason)
  }

  #observe(fact: PeerFact): void {
    this.#options.observe?.(fact)
  }
}
