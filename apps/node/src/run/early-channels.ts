import type { Channel } from '@holdfast/transport'

type Accept = (channel: Channel) => void

/**
 * Holds the channels that arrive before the state machine exists: the node listens first, because the state
 * machine needs its address. A slow disk can prolong that gap, so the channels are paused and the number of
 * clients is limited.
 */
export class EarlyChannels {
  readonly #channels: Channel[] = []
  #clientsLeft: number
  #accept: Accept | undefined

  constructor(clientsMax: number) {
    this.#clientsLeft = clientsMax
  }

  add(channel: Channel): void {
    const isClient = channel.remote.role === 'client'
    if (this.#accept !== undefined) this.#accept(channel)
    else if (isClient && this.#clientsLeft === 0) channel.close('this node is starting: try again')
    else {
      if (isClient) this.#clientsLeft -= 1
      channel.pause?.()
      this.#channels.push(channel)
    }
  }

  /**
   * Hands the held channels, which may have buffered frames or be closed by now, and all later ones to
   * `accept`.
   */
  passTo(accept: Accept): void {
    this.#accept = accept
    for (const channel of this.#channels.splice(0)) {
      channel.resume?.()
      accept(channel)
    }
  }
}
