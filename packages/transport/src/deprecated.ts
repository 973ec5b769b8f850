/** What this package keeps for programs and adapters that were written against an earlier release. */

/** The outdated members of `ChannelEvents`. */
export interface DeprecatedChannelEvents {
  /** @deprecated Use `onWritable`. A channel calls one of the two, so a receiver may set both. */
  onDrain?(): void
}

/** The outdated members of `Mailbox`. */
export interface DeprecatedMailbox {
  /** @deprecated Use `writable`. */
  drain(): void
}

/** The outdated members of `AdmissionLimits`. */
export interface DeprecatedLimits {
  /**
   * The limit on unauthenticated connections from one address. The listener closes any further one. Default:
   * no limit.
   * @deprecated `strangersMax` is enough: one address cannot displace the others.
   */
  readonly strangersPerAddressMax?: number
  /**
   * Connections of any kind. Default: no limit.
   * @deprecated Use `clientsMax`, which leaves room for other nodes.
   */
  readonly connectionsMax?: number
}
