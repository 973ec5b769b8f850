import type { Millis } from '@holdfast/primitives'

/** A shorter session was a failure: its cause may end the next one, too. */
const LASTING_MS = 5_000
const FIRST_PAUSE_MS = 50
const PAUSE_MS_MAX = 5_000
/** So many moves may follow each other at once. Later ones pause, but shortly: the trust in the locks runs out. */
const QUICK_MOVES = 4
const MOVE_PAUSE_MS = 100

/**
 * Decides how soon a new session follows a lost one. Usually it follows at once. But some call may make a node
 * end each session soon. Repeating that call without a pause would load the node.
 */
export class ReopenPace {
  /** How many sessions in a row ended soon. */
  #short = 0
  /** How many sessions in a row broke soon, so that their calls moved on. */
  #moves = 0

  ended(lastedMs: Millis): void {
    this.#short = lastedMs < LASTING_MS ? this.#short + 1 : 0
  }

  broke(lastedMs: Millis): void {
    this.#moves = lastedMs < LASTING_MS ? this.#moves + 1 : 0
  }

  /** The pause before a session that continues another one, in ms. */
  get movePauseMs(): Millis {
    return Math.max(this.#moves, this.#short) > QUICK_MOVES ? MOVE_PAUSE_MS : 0
  }

  /** The pause before the next session, in ms. */
  get pauseMs(): Millis {
    if (this.#short < 2) return 0
    return Math.min(PAUSE_MS_MAX, FIRST_PAUSE_MS * 2 ** (this.#short - 2))
  }
}
