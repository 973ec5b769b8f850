/**
 * A deterministic discrete-event simulation of a cluster: nodes, clocks, disks and a network in virtual time,
 * all driven by one seed.
 */
import {
  createRandom,
  type Instant,
  type Machine,
  type Millis,
  type NodeName,
} from '@holdfast/primitives'
import { invariant, type Random } from '@holdfast/primitives/internal'
import { createDigest } from './digest.ts'
import { createEventQueue, type EventQueue } from './event-queue.ts'
import { createNode, type NodeContext, type NodePort } from './node-process.ts'
import type { Observer } from './observer.ts'
import type { Program } from './program.ts'
import { createSimClock } from './sim-clock.ts'
import { createDisk } from './sim-disk.ts'
import { createNetwork, type SimNetwork } from './sim-network.ts'
import type { SimNode } from './sim-node.ts'
import { createTrace, type Trace } from './trace.ts'

/** A node of the world, with its clock and its speed. */
export interface NodeOptions {
  readonly name: NodeName
  /** The rate of the node's clock against virtual time. Default 1. */
  readonly clockRate?: number
  /** The reading of the node's clock at virtual time 0, in ms. Default 0. */
  readonly clockOffsetMs?: Millis
  /** How late the node's timers may fire, in virtual ms. Default 1. */
  readonly timerLateMs?: Millis
  /** How long the node's process works on one input, in virtual ms. Default 0: turns take no time. */
  readonly inputMs?: Millis
}

/** The nodes of a world, and the program that they run. */
export interface SimulationOptions<
  Input,
  Output,
  Packet,
  Subject extends Machine<Input, Output> = Machine<Input, Output>,
> {
  /** Every random choice of the run follows from the seed. */
  readonly seed: number | string
  readonly nodes: readonly NodeOptions[]
  readonly program: Program<Input, Output, Packet, Subject>
  readonly observer?: Observer<Input, Output, Subject>
  /** How many of the last events the trace keeps. Default 0. */
  readonly traceEntriesMax?: number
}

/**
 * A simulated world in one thread. Time passes only in `run`, event by event.
 *
 * One seed gives independent sources of random numbers: one for the network, one for each disk and one for each
 * node. `random(label)` gives the caller further ones. So the removal of one fault from a run does not change
 * the random choices of the others.
 */
export interface Simulation<
  Input,
  Output,
  Packet,
  Subject extends Machine<Input, Output> = Machine<Input, Output>,
> {
  /** Virtual time since the start, in ms. No state machine sees it. */
  readonly now: Instant
  readonly nodes: readonly SimNode<Input, Output, Subject>[]
  readonly network: SimNetwork<Packet>
  readonly trace: Trace
  /** How many events have happened so far. */
  readonly events: number
  /** The node of that name. Throws when there is none. */
  node(name: NodeName): SimNode<Input, Output, Subject>
  /** Adds a node. It has no process at first. */
  add(node: NodeOptions): void
  /** A source of random numbers for the caller. The same label always gives the same source. */
  random(label: string): Random
  /** Runs an action at that virtual time. */
  at(time: Instant, action: () => void): void
  /** Runs an action after a delay in virtual time. */
  after(delay: Millis, action: () => void): void
  /**
   * Runs all events up to that time, or until `isOver` is true after an event. Exceptions from the state
   * machines and the observer propagate.
   */
  run(until: Instant, isOver?: () => boolean): void
  /** The fingerprint of the run so far. */
  digest(): string
}

/** Creates a world at virtual time 0. No process runs yet. */
export function createSimulation<Input, Output, Packet, Subject extends Machine<Input, Output>>(
  options: SimulationOptions<Input, Output, Packet, Subject>,
): Simulation<Input, Output, Packet, Subject> {
  const { seed } = options
  const time: VirtualTime = { now: 0, events: 0 }
  const queue = createEventQueue()
  const digest = createDigest()
  const network = createNetwork<Packet>(createRandom(`${seed}/network`))
  const nodes = new Map<NodeName, NodePort<Input, Output, Packet, Subject>>()
  const all: SimNode<Input, Output, Subject>[] = []
  const trace = createTrace(options.traceEntriesMax ?? 0)
  const context: NodeContext<Input, Output, Packet, Subject> = {
    now: () => time.now,
    queue,
    network,
    program: options.program,
    observer: options.observer ?? {},
    digest,
    trace,
    peer: (name) => nodes.get(name),
  }
  const add = (node: NodeOptions): void => {
    invariant(!nodes.has(node.name), 'two nodes of a world have different names')
    const placed = placeNode({ node, index: nodes.size, seed }, context)
    nodes.set(node.name, placed)
    all.push(placed)
  }
  for (const node of options.nodes) add(node)
  return {
    get now(): Instant {
      return time.now
    },
    get events(): number {
      return time.events
    },
    nodes: all,
    add,
    network,
    trace,
    node(name) {
      const node = nodes.get(name)
      invariant(node !== undefined, `the world has no node called ${name}`)
      return node
    },
    random: (label) => createRandom(`${seed}/${label}`),
    at: (at, action) => queue.push(Math.max(at, time.now), action),
    after: (delay, action) => queue.push(time.now + Math.max(0, delay), action),
    run: (until, isOver) => runEvents(queue, time, { until, isOver }),
    digest: () => digest.read(),
  }
}

interface VirtualTime {
  now: Instant
  events: number
}

interface End {
  readonly until: Instant
  readonly isOver: (() => boolean) | undefined
}

/** More events than this at one instant indicate an infinite loop. */
const AT_ONCE_MAX = 1_000_000

function runEvents(queue: EventQueue, time: VirtualTime, { until, isOver }: End): void {
  let atOnce = 0
  for (let event = queue.popUntil(until); event !== undefined; event = queue.popUntil(until)) {
    atOnce = event.at === time.now ? atOnce + 1 : 0
    invariant(atOnce < AT_ONCE_MAX, 'virtual time goes on')
    time.now = event.at
    time.events += 1
    event.run()
    if (isOver?.() === true) return
  }
  time.now = Math.max(time.now, until)
}

interface Placement {
  readonly node: NodeOptions
  readonly index: number
  readonly seed: number | string
}

function placeNode<Input, Output, Packet, Subject extends Machine<Input, Output>>(
  { node, index, seed }: Placement,
  context: NodeContext<Input, Output, Packet, Subject>,
): NodePort<Input, Output, Packet, Subject> {
  return createNode(
    {
      name: node.name,
      index,
      clock: createSimClock({ rate: node.clockRate ?? 1, offsetMs: node.clockOffsetMs ?? 0 }),
      disk: createDisk(createRandom(`${seed}/disk/${node.name}`)),
      random: createRandom(`${seed}/node/${node.name}`),
      timerLateMs: node.timerLateMs ?? 1,
      inputMs: node.inputMs ?? 0,
    },
    context,
  )
}
