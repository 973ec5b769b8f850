/** The limits on a listener's connections. */
import { readFileSync } from 'node:fs'

/** Limits on concurrent connections. Those of other nodes do not count, so they are always admitted. */
export interface AdmissionLimits {
  /**
   * The limit on unauthenticated connections. Beyond it, the listener closes the oldest one of the address
   * that has the most. Default 1,024.
   */
  readonly strangersMax: number
  /** The limit on client connections. Further clients are asked to retry later. Default 32,000. */
  readonly clientsMax: number
}

const DEFAULTS: AdmissionLimits = { strangersMax: 1_024, clientsMax: 32_000 }

/**
 * File descriptors reserved for the process itself: its saved state, its log, its connections to other nodes.
 */
const FILES_KEPT = 128

/**
 * The limits for a process with `filesMax` file descriptors, by default the system's limit. When the usual
 * limits do not fit, clients get at least seven eighths of the available descriptors.
 */
export function admissionLimits(
  given: Partial<AdmissionLimits> = {},
  filesMax: number = openFilesMax(),
): AdmissionLimits {
  const slots = Math.floor(Math.max(filesMax / 2, filesMax - FILES_KEPT))
  const strangersMax = Math.min(DEFAULTS.strangersMax, Math.ceil(slots / 8))
  const clientsMax = Math.min(DEFAULTS.clientsMax, slots - strangersMax)
  return { strangersMax, clientsMax, ...given }
}

/**
 * This process's file descriptor limit. Only Linux reports it. On other systems, and without a limit, the
 * result is infinite.
 */
function openFilesMax(): number {
  try {
    const limits = readFileSync('/proc/self/limits', 'latin1')
    return Number(/^Max open files +(\d+)/m.exec(limits)?.[1] ?? Number.POSITIVE_INFINITY)
  } catch {
    return Number.POSITIVE_INFINITY
  }
}
