import type { Incarnation, Instant, Machine, NodeName } from '@holdfast/primitives'
import type { SimClock } from './sim-clock.ts'
import type { SimDisk } from './sim-disk.ts'

/** `paused`: the process stands still, and its clock goes on. `suspended`: the clock stands still, too. */
export type NodeState = 'down' | 'running' | 'paused' | 'suspended'

/** A machine of the world, and the process that may run on it. */
export interface SimNode<Input, Output, Subject extends Machine<Input, Output>> {
  readonly name: NodeName
  readonly state: NodeState
  /** How many processes were started here. */
  readonly starts: number
  /** The incarnation of the present process; `undefined` while the node is down. */
  readonly incarnation: Incarnation | undefined
  readonly machine: Subject | undefined
  readonly disk: SimDisk
  readonly clock: SimClock
  /** The present instant by the node's own clock, which stands still while the node is suspended. */
  localNow(): Instant
  /** Starts a process with the record of the disk. Does nothing when one runs. */
  start(): void
  /** Kills the process now. Each unfinished write reaches the disk or is lost. */
  crash(): void
  /** Kills the process between two outputs, after it has carried out `count` more. `undefined` cancels that. */
  crashAfterOutputs(count: number | undefined): void
  /** Stops the process for a while. Its inputs wait. */
  pause(): void
  /** Does the same as `pause`, and stops the node's clock as well. */
  suspend(): void
  /** Lets the process go on. It handles all waiting inputs in one turn, after `first` if that is given. */
  resume(options?: ResumeOptions<Input>): void
  /**
   * Gives the process a local input. The input waits while the process is paused, and is ignored when there is
   * no process.
   */
  give(input: Input): void
}

/** What a process handles first when it goes on. */
export interface ResumeOptions<Input> {
  readonly first?: Input
  /** Whether the late tick is handled before or behind the waiting inputs. Default: before. */
  readonly tick?: 'before' | 'behind'
}
