import type { Instant } from '@holdfast/primitives'
import type { Channel } from '@holdfast/transport'

/** The open channels to one peer, and how long the peer has been silent. */
export interface PeerChannels {
  add(channel: Channel): void
  remove(channel: Channel): void
  /** The channel to send on. The newest one is best, since an older one may have broken unnoticed. */
  newest(): Channel | undefined
  /** Records a send. Silence is measured from the first message sent after the last one received. */
  noteSent(now: Instant): void
  noteReceived(): void
  /** True when a message that was sent at `since` or before has no answer yet. */
  isSilentSince(since: Instant): boolean
  /** Discards the silence so far, because this process was stalled and could not receive anything. */
  resetSilence(now: Instant): void
  close(reason: string): void
}

export function createPeerChannels(channelsMax: number): PeerChannels {
  const channels: Channel[] = []
  let unansweredSince: Instant | undefined

  return {
    add(channel) {
      channels.push(channel)
      unansweredSince = undefined
      if (channels.length > channelsMax) channels.shift()?.close('a newer channel is used')
    },
    remove(channel) {
      const at = channels.indexOf(channel)
      if (at >= 0) channels.splice(at, 1)
      if (channels.length === 0) unansweredSince = undefined
    },
    newest: () => channels.at(-1),
    noteSent(now) {
      unansweredSince ??= now
    },
    noteReceived() {
      unansweredSince = undefined
    },
    isSilentSince: (since) => unansweredSince !== undefined && unansweredSince <= since,
    resetSilence(now) {
      if (unansweredSince !== undefined) unansweredSince = now
    },
    close(reason) {
      unansweredSince = undefined
      for (const channel of channels.splice(0)) channel.close(reason)
    },
  }
}
