/** Deprecated types, kept for backward compatibility. */

/** The deprecated members of `SimClock`. */
export interface DeprecatedClock {
  /** @deprecated Use the rate that you gave to the clock. */
  readonly rate: number
}

/** The deprecated members of `SimDisk`. */
export interface DeprecatedDisk {
  /** @deprecated Set `record` to `undefined`. */
  lose(): void
  /** @deprecated Count in your `Program`. */
  readonly counts: DiskCounts
}

/** The deprecated members of `SimNetwork`. */
export interface DeprecatedNetwork {
  /** @deprecated Count in a `Rule`, which sees each packet. */
  readonly counts: NetworkCounts
}

/**
 * How many writes a disk has begun, has failed, and has lost in a crash.
 * @deprecated Count in your `Program`.
 */
export interface DiskCounts {
  readonly writes: number
  readonly failures: number
  readonly lostAtCrash: number
}

/**
 * What has become of the packets of a network.
 * @deprecated Count in a `Rule`, which sees each packet.
 */
export interface NetworkCounts {
  readonly sent: number
  readonly dropped: number
  readonly repeated: number
  readonly delivered: number
}
