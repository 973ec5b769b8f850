import type { Machine } from '@holdfast/primitives'
import type { SimNode } from './sim-node.ts'

/**
 * Sees every event of a world, in order. It must not change the world during a call, but may schedule changes
 * with `simulation.at`. An exception that it throws ends the run.
 */
export interface Observer<Input, Output, Subject extends Machine<Input, Output>> {
  /** A process has started. It has had no input yet. */
  onStart?(node: SimNode<Input, Output, Subject>): void
  /** Called before the state machine handles the input. */
  onInput?(node: SimNode<Input, Output, Subject>, input: Input): void
  /** Called after the state machine has handled the input, and before its outputs are executed. */
  onHandled?(node: SimNode<Input, Output, Subject>, input: Input): void
  /** Called before the output is carried out. Outputs after a crash between two outputs are never seen. */
  onOutput?(node: SimNode<Input, Output, Subject>, output: Output): void
  /** Called after all inputs and outputs of one turn. */
  onTurn?(node: SimNode<Input, Output, Subject>): void
  /** The process has ended. Called before its state is dropped. */
  onEnd?(node: SimNode<Input, Output, Subject>, why: 'crash' | 'stop'): void
}
