import type { Millis } from '@holdfast/primitives'

/** A shorter session was a failure: its cause may end the next one, too. */
const STABLE_MS = 5_000
const FIRST_PAUSE_MS = 50
const PAUSE_MS_MAX = 5_000
/**
 * Backoff between a lost session and its replacement. Usually there is none. But some call may make a node
 * close every session quickly, and retrying it without a delay would load the node.
 */
export class ReopenBackoff {
  /** How many sessions in a row ended soon. */
  #short = 0

  ended(lastedMs: Millis): void {
    this.#short = lastedMs < STABLE_MS ? this.#short + 1 : 0
  }

  /** The pause before the next session, in ms. */
  get pauseMs(): Millis {
    if (this.#short < 2) return 0
    return Math.min(PAUSE_MS_MAX, FIRST_PAUSE_MS * 2 ** (this.#short - 2))
  }
}
