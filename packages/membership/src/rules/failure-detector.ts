import type { Incarnation, Instant, Millis, NodeName } from '@holdfast/primitives'
import type { MembershipTiming } from '../model/timing.ts'

/**
 * Suspects peers that have been silent for too long. Suspicion is evidence for a leader, and no rule of
 * safety depends on it.
 *
 * The timeout follows the gaps between the messages of each peer: the mean plus four mean deviations, as in
 * TCP's retransmission timer. It stays between `suspectMs` and three times that. It grows when this process
 * itself runs late, because a late process must doubt itself first (as in Lifeguard).
 */
export interface FailureDetector {
  /**
   * Watches exactly these peers. Peers that were watched before keep their history. New ones count as just
   * heard.
   */
  watch(peers: readonly WatchedPeer[], now: Instant): void
  heard(node: NodeName, now: Instant): void
  /** Suspects this process of the node for as long as it is watched. */
  condemn(node: NodeName): void
  /**
   * Subtracts a local stall of `pauseMs` from every peer's silence, because nothing could be received
   * meanwhile.
   */
  forgive(pauseMs: Millis, now: Instant): void
  /**
   * Judges all peers and returns those whose state has changed. `lateness` is the lateness score of this
   * process. With `isUrgent` the timeout is `suspectMs`, with no allowance for lateness or jitter.
   */
  judge(now: Instant, lateness: number, isUrgent?: boolean): readonly Verdict[]
  isSuspect(node: NodeName): boolean
  suspects(): readonly NodeName[]
  silentMs(node: NodeName, now: Instant): Millis
  /** The time from when monitoring of that peer began to its last message. */
  heardForMs(node: NodeName): Millis
  /** The earliest instant at which a peer could become suspect. */
  next(lateness: number, isUrgent?: boolean): Instant | undefined
}

export interface WatchedPeer {
  readonly node: NodeName
  /** The monitored incarnation. Absent for a voter, which is identified by its disk. */
  readonly incarnation?: Incarnation
  /** The disk of a voter. A new disk does not inherit the silence of the one before it. */
  readonly storageId?: string
}

export interface Verdict {
  readonly node: NodeName
  readonly isSuspect: boolean
}

interface Peer {
  /** A member's incarnation, or a voter's storage id. */
  readonly identity: string | undefined
  readonly since: Instant
  heardAt: Instant
  gapMean: Millis
  gapDeviation: Millis
  isSuspect: boolean
  isCondemned: boolean
}

function fresh(now: Instant, { heartbeatMs }: MembershipTiming): Omit<Peer, 'identity'> {
  return {
    since: now,
    heardAt: now,
    gapMean: heartbeatMs,
    gapDeviation: 0,
    isSuspect: false,
    isCondemned: false,
  }
}

/** `timing` returns the timing of the newest view. */
export function createFailureDetector(timing: () => MembershipTiming): FailureDetector {
  const peers = new Map<NodeName, Peer>()

  const timeoutMs = (peer: Peer, lateness: number, isUrgent = false): Millis => {
    const { suspectMs } = timing()
    if (isUrgent) return suspectMs
    const adaptive = peer.gapMean + 4 * peer.gapDeviation
    const floored = Math.max(suspectMs, Math.min(adaptive, 3 * suspectMs))
    return floored * (1 + lateness / 4)
  }

  return {
    watch(wanted, now) {
      const before = new Map(peers)
      peers.clear()
      for (const { node, incarnation, storageId } of wanted) {
        const identity = incarnation ?? storageId
        const known = before.get(node)
        const isKnown = known !== undefined && known.identity === identity
        peers.set(node, isKnown ? known : { ...fresh(now, timing()), identity })
      }
    },
    heard(node, now) {
      const peer = peers.get(node)
      if (peer === undefined) return
      const { heartbeatMs, suspectMs } = timing()
      const gap = Math.min(now - peer.heardAt, 3 * suspectMs)
      // Answers come in bursts, so only gaps of at least half a heartbeat interval count.
      if (gap >= heartbeatMs / 2) {
        peer.gapDeviation += (Math.abs(gap - peer.gapMean) - peer.gapDeviation) / 4
        peer.gapMean += (gap - peer.gapMean) / 8
      }
      peer.heardAt = now
    },
    condemn(node) {
      const peer = peers.get(node)
      if (peer !== undefined) peer.isCondemned = true
    },
    forgive(pauseMs, now) {
      for (const peer of peers.values()) peer.heardAt = Math.min(now, peer.heardAt + pauseMs)
    },
    judge(now, lateness, isUrgent) {
      const verdicts: Verdict[] = []
      for (const [node, peer] of peers) {
        const isSuspect =
          peer.isCondemned || now - peer.heardAt >= timeoutMs(peer, lateness, isUrgent)
        if (isSuspect === peer.isSuspect) continue
        peer.isSuspect = isSuspect
        verdicts.push({ node, isSuspect })
      }
      return verdicts
    },
    isSuspect: (node) => peers.get(node)?.isSuspect ?? false,
    suspects: () => [...peers].filter(([, peer]) => peer.isSuspect).map(([node]) => node),
    silentMs: (node, now) => Math.max(0, now - (peers.get(node)?.heardAt ?? now)),
    heardForMs(node) {
      const peer = peers.get(node)
      return peer === undefined ? 0 : peer.heardAt - peer.since
    },
    next(lateness, isUrgent) {
      let earliest: Instant | undefined
      for (const peer of peers.values()) {
        if (peer.isSuspect || peer.isCondemned) continue
        const at = peer.heardAt + timeoutMs(peer, lateness, isUrgent)
        if (earliest === undefined || at < earliest) earliest = at
      }
      return earliest
    },
  }
}
