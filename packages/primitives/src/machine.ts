import type { Instant } from './instant.ts'

/**
 * A state machine without IO. Inputs and instants go in, and outputs come out.
 *
 * The same inputs, instants and seed give the same outputs. So a run can be logged, replayed and simulated. A
 * machine calls no other code while it handles an input.
 */
export interface Machine<Input, Output> {
  /**
   * Handles one input, synchronously. Never throws for an input that a peer or a user can cause. Must not be
   * called from within itself. Instants must not fall from one call to the next.
   */
  handle(input: Input, now: Instant): void
  /** The outputs since the last call, oldest first. The caller carries them out now. */
  drain(): readonly Output[]
  /** The instant at which the machine wants `{ kind: 'tick' }`. `undefined` when it only waits for inputs. */
  deadline(): Instant | undefined
}
