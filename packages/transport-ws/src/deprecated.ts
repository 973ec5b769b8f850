/** What this package keeps for programs that were written against an earlier release. */

import type { AdmissionLimits } from '@holdfast/transport/socket-options'

/**
 * The default limits of an earlier release.
 * @deprecated Use `admissionLimits()`, which has today's defaults.
 */
export const ADMISSION_LIMITS: Readonly<Record<keyof AdmissionLimits, number>> = {
  strangersMax: 256,
  strangersPerAddressMax: 64,
  connectionsMax: 10_000,
  clientsMax: 10_000,
}
