/** The adapter interface that lets a state machine run as a process in the simulator. */
import type { Incarnation, Instant, Machine, NodeName } from '@holdfast/primitives'
import type { LaneRules, Random } from '@holdfast/primitives/internal'

/** The side effect that the simulation performs for an output. */
export type Effect<Packet> =
  /** Sends each packet on its own. */
  | { readonly kind: 'send'; readonly to: NodeName; readonly packets: readonly Packet[] }
  /** Writes a record. The simulation answers with `stored` or `storeFailed` and the same number. */
  | { readonly kind: 'store'; readonly write: number; readonly record: unknown }
  /** Ends the process. No output after this one is carried out. */
  | { readonly kind: 'stop' }
  /** Does nothing: the output is only for the observer. */
  | { readonly kind: 'none' }

/** The start of a process on a node. */
export interface NodeStart {
  readonly node: NodeName
  /** A random value for this start. No two starts have the same. */
  readonly incarnation: Incarnation
  /** The record on the disk. `undefined` at the first start, and after the disk was lost. */
  readonly record: unknown
  /** A source of random numbers for this start alone. */
  readonly random: Random
  /** The current time on the node's clock. */
  readonly now: Instant
}

/** The process that sent a packet. */
export interface Sender {
  readonly node: NodeName
  readonly incarnation: Incarnation
}

/** Adapts one kind of state machine to the simulation. */
export interface Program<Input, Output, Packet, Subject extends Machine<Input, Output>> {
  /** Creates the state machine of a starting process. */
  create(start: NodeStart): Subject
  /** Maps an output to its side effect. */
  effect(output: Output, node: NodeName): Effect<Packet>
  /** The input for a deadline that has passed. */
  tick(): Input
  /**
   * The duration of the next chunk of work when the state machine has more to do immediately, in virtual ms.
   * Default 0.
   */
  portionMs?(machine: Subject): number
  /** How much longer than usual the last input has taken, in virtual ms. Default 0. */
  extraInputMs?(machine: Subject): number
  /** How inputs are scheduled when they arrive faster than the process handles them. Default: FIFO. */
  readonly lanes?: LaneRules<Input>
  /** The inputs that a packet becomes. Empty when the node drops the packet, like a bad frame. */
  received(from: Sender, packet: Packet, node: NodeName): readonly Input[]
  /** The input for a write that is durable. */
  stored(write: number): Input
  /** The input for a write that failed. The disk keeps the old record. */
  storeFailed(write: number, reason: string): Input
}
