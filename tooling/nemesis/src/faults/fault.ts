import type { Stage } from './stage.ts'

export interface Fault {
  readonly name: string
  readonly about: string
  /** Returns false when the cluster would have too few or too many nodes. The run then skips the fault. */
  readonly isPossible?: (stage: Stage) => boolean
  /**
   * Makes the fault happen and ends it. Resolves with a few words that prove that it happened. Rejects with
   * `NotProvenError`.
   */
  readonly play: (stage: Stage) => Promise<string>
}
