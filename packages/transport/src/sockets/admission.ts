import type { DeprecatedLimits } from '../deprecated.ts'
import { openFilesMax } from './open-files.ts'

/**
 * How many connections may be open at a time. Connections of other nodes do not count, so they always find a
 * place.
 */
export interface AdmissionLimits extends DeprecatedLimits {
  /**
   * Connections that have not shown a token yet. When there is one more, the listener picks the address with
   * the most of them, and ends the connection that has waited longest. Default 1,024.
   */
  readonly strangersMax: number
  /** Connections of clients. The listener asks a further client to come again later. Default 10,000. */
  readonly clientsMax: number
}

const WISHED: AdmissionLimits = { strangersMax: 1_024, clientsMax: 10_000 }

/** How many files the process keeps for itself: its saved state, its log, its connections to other nodes. */
const FILES_KEPT = 128

/**
 * The limits for a process that may open `filesMax` files. Default: the number that the system tells. When the
 * usual limits do not fit, clients get seven eighths of the files.
 */
export function admissionLimits(
  given: Partial<AdmissionLimits> = {},
  filesMax: number = openFilesMax(),
): AdmissionLimits {
  const places = Math.floor(Math.max(filesMax / 2, filesMax - FILES_KEPT))
  const { strangersMax, clientsMax } = WISHED
  const isEnough = places >= strangersMax + clientsMax
  const strangers = isEnough ? strangersMax : Math.ceil(places / 8)
  const clients = isEnough ? clientsMax : places - strangers
  return { strangersMax: strangers, clientsMax: clients, ...given }
}
