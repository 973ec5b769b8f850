import type { Incarnation, Instant, Machine, NodeName } from '@holdfast/primitives'
import type { SimClock } from './sim-clock.ts'
import type { SimDisk } from './sim-disk.ts'

/** `paused`: the process is stalled, but its clock keeps running. `suspended`: the clock stops too. */
export type NodeState = 'down' | 'running' | 'paused' | 'suspended'

/** A simulated host, and the process that may run on it. */
export interface SimNode<Input, Output, Subject extends Machine<Input, Output>> {
  readonly name: NodeName
  readonly state: NodeState
  /** How many processes were started here. */
  readonly starts: number
  /** The incarnation of the current process; `undefined` while the node is down. */
  readonly incarnation: Incarnation | undefined
  readonly machine: Subject | undefined
  readonly disk: SimDisk
  readonly clock: SimClock
  /** The current time on the node's own clock, which stops while the node is suspended. */
  localNow(): Instant
  /** Starts a process with the record of the disk. Does nothing when one runs. */
  start(): void
  /** Kills the process now. Each unfinished write reaches the disk or is lost. */
  crash(): void
  /** Kills the process between two outputs, after it has carried out `count` more. `undefined` cancels that. */
  crashAfterOutputs(count: number | undefined): void
  /** Stalls the process. Its inputs queue up. */
  pause(): void
  /** Does the same as `pause`, and stops the node's clock as well. */
  suspend(): void
  /** Resumes the process. It handles all queued inputs in one turn, after `first` if given. */
  resume(options?: ResumeOptions<Input>): void
  /**
   * Gives the process a local input. The input waits while the process is paused, and is ignored when there is
   * no process.
   */
  give(input: Input): void
}

/** What a process handles first when it resumes. */
export interface ResumeOptions<Input> {
  readonly first?: Input
  /** Whether the late tick is handled before or behind the waiting inputs. Default: before. */
  readonly tick?: 'before' | 'behind'
}
