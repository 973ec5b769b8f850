import type { Testbed } from './testbed.ts'

export interface Fault {
  readonly name: string
  readonly about: string
  /** Returns false when the cluster would have too few or too many nodes. The run then skips the fault. */
  readonly isPossible?: (testbed: Testbed) => boolean
  /**
   * Injects the fault and heals it. Resolves with brief evidence that it took effect, or rejects with
   * `NotProvenError`.
   */
  readonly play: (testbed: Testbed) => Promise<string>
}
