/** What this package keeps for programs that were written against an earlier release. */

/** The outdated members of `AdmissionLimits`. */
export interface DeprecatedLimits {
  /**
   * Connections of one address that have not shown a token yet. The listener ends a further one. Default: no limit.
   * @deprecated `strangersMax` is enough: one address takes no place from the others.
   */
  readonly strangersPerAddressMax?: number
  /**
   * Connections of any kind. Default: no limit.
   * @deprecated Use `clientsMax`, which leaves room for other nodes.
   */
  readonly connectionsMax?: number
}

/**
 * The default limits of an earlier release.
 * @deprecated Use `admissionLimits()`, which has today's defaults.
 */
export const ADMISSION_LIMITS: Readonly<
  Record<keyof DeprecatedLimits | 'strangersMax' | 'clientsMax', number>
> = {
  strangersMax: 256,
  strangersPerAddressMax: 64,
  connectionsMax: 10_000,
  clientsMax: 10_000,
}
