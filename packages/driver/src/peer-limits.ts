import type { Millis } from '@holdfast/primitives'

/** How long the directory waits for peers, and how much it keeps for them. */
export interface PeerLimits {
  /**
   * How long a peer may stay silent after a message to it, before it is dialed again.
   * Otherwise recovery would depend on TCP retransmissions, which are seconds apart by then. Default 1,000
   * ms. Heartbeats must come at least twice as often.
   */
  readonly silenceMs: Millis
  /** The time from one dial to the next. Default 250 ms. */
  readonly redialMs: Millis
  /** The same for an address that has refused, because the next dial would probably be refused, too. Default 2,000 ms. */
  readonly refusedRedialMs: Millis
  /** How long a dial may take. Default 500 ms. */
  readonly dialMs: Millis
  /** How long a peer is still dialed after the last packet to it. Default 10,000 ms. */
  readonly forgetMs: Millis
  /**
   * The most channels to one peer. A further one closes the oldest. Two can exist because both sides may dial
   * at once. Default 4.
   */
  readonly channelsMax: number
  /** The most peers at one time. Packets for further peers are dropped. Default 1,024. */
  readonly peersMax: number
}

/** The default of each limit. */
export const PEER_LIMITS: PeerLimits = {
  silenceMs: 1_000,
  redialMs: 250,
  refusedRedialMs: 2_000,
  dialMs: 500,
  forgetMs: 10_000,
  channelsMax: 4,
  peersMax: 1_024,
}

/** How often the directory checks its peers, in ms: a fifth of the shortest limit. */
export const SWEEP_MS: Millis = 50
/** The same while no peer needs a dial or is about to time out. An idle node then wakes less often. */
export const IDLE_SWEEP_MS: Millis = 250
