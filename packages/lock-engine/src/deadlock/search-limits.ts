import type { Millis } from '@holdfast/primitives'

/**
 * The limits of one deadlock detection run (batch). At a limit it stops collecting edges, evaluates those it
 * has, and reports `cut`. A limit never causes a false deadlock.
 */
export interface SearchLimits {
  /** Queued calls that one batch reads. Default 16,384. */
  readonly waitsPerBatchMax: number
  /** Parties whose calls one batch asks for. Half of them at most start the batch. Default 16,384. */
  readonly partiesPerBatchMax: number
  /**
   * Request rounds per batch, of each kind. Following one edge takes two rounds unless the calls are due
   * together, so cycles of up to half this many parties are found. Default 1,000.
   */
  readonly roundsPerBatchMax: number
  /**
   * How long a batch waits for more parties after the first one, ms. A node waits as long before its next `due`
   * message. A deadlock lasts that much longer. Default 100.
   */
  readonly pauseMs: Millis
  /**
   * Work budget: the locks, parties and edges that a node visits per event-loop turn. The
   * rest waits for the next turn. Default 1,000.
   */
  readonly looksPerTurnMax: number
  /**
   * Throttle: the pause after a batch per item visited, ms. Keeps detection to at most a tenth of a CPU.
   * Default 0.02.
   */
  readonly restPerLookMs: Millis
}

export const defaultSearchLimits: SearchLimits = {
  waitsPerBatchMax: 16_384,
  partiesPerBatchMax: 16_384,
  roundsPerBatchMax: 1_000,
  pauseMs: 100,
  looksPerTurnMax: 1_000,
  restPerLookMs: 0.02,
}
