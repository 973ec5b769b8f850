/** The simulated process on one node: its event loop, timers, pauses and crashes. */
import type { Incarnation, Instant, Machine, NodeName } from '@holdfast/primitives'
import { Inbox, invariant, type Random } from '@holdfast/primitives/internal'
import type { Digest } from './digest.ts'
import type { EventQueue } from './event-queue.ts'
import { drawWithin } from './latency.ts'
import type { Observer } from './observer.ts'
import type { Program, Sender } from './program.ts'
import type { SimClock } from './sim-clock.ts'
import type { DiskPort, SimDisk } from './sim-disk.ts'
import type { Router } from './sim-network.ts'
import type { NodeState, ResumeOptions, SimNode } from './sim-node.ts'
import type { Trace } from './trace.ts'

/** The parts of the world that a node uses. */
export interface NodeContext<Input, Output, Packet, Subject extends Machine<Input, Output>> {
  readonly now: () => Instant
  readonly queue: EventQueue
  readonly network: Router<Packet>
  readonly program: Program<Input, Output, Packet, Subject>
  readonly observer: Observer<Input, Output, Subject>
  readonly digest: Digest
  readonly trace: Trace
  readonly peer: (name: NodeName) => NodePort<Input, Output, Packet, Subject> | undefined
}

export interface NodePort<Input, Output, Packet, Subject extends Machine<Input, Output>>
  extends SimNode<Input, Output, Subject> {
  arrive(incarnation: Incarnation, from: Sender, packet: Packet): void
}

export interface NodeSetup {
  readonly name: NodeName
  readonly index: number
  readonly clock: SimClock
  readonly disk: DiskPort
  readonly random: Random
  /** How late timers may fire, in virtual ms. */
  readonly timerLateMs: number
  /** How long the process works on one input, in virtual ms. */
  readonly inputMs: number
}

/** How many inputs may wait for a process that does not run. Further ones are lost. */
const INBOX_MAX = 50_000
/**
 * How many consecutive ticks may leave the deadline in the past before the run fails as a livelock. A state
 * machine that does long work in small chunks may need over ten thousand.
 */
const SPIN_MAX = 50_000
/** The precision of clocks, in ms. It is needed because a rate is not a binary fraction. */
const ROUNDING_MS = 1e-6
/** How long a turn lasts at most, in virtual ms. The driver has the same bound. */
const WORK_MS = 5
/** The pause between two turns of a process that always has something to do. */
const LOOP_MS = 0.01

export function createNode<Input, Output, Packet, Subject extends Machine<Input, Output>>(
  setup: NodeSetup,
  context: NodeContext<Input, Output, Packet, Subject>,
): NodePort<Input, Output, Packet, Subject> {
  return new Node(setup, context)
}

class Node<Input, Output, Packet, Subject extends Machine<Input, Output>>
  implements NodePort<Input, Output, Packet, Subject>
{
  readonly name: NodeName
  readonly clock: SimClock
  state: NodeState = 'down'
  starts = 0
  incarnation: Incarnation | undefined
  machine: Subject | undefined
  readonly #setup: NodeSetup
  readonly #context: NodeContext<Input, Output, Packet, Subject>
  #inbox: Inbox<Input>
  #busy = false
  /** Until this instant the process works on the inputs that it has handled. */
  #worksUntil: Instant = 0
  #turnScheduled = false
  #lastNow: Instant = 0
  #stoppedAt: Instant = 0
  #tickAt: Instant | undefined
  #outputsLeft: number | undefined
  #spins = 0

  constructor(setup: NodeSetup, context: NodeContext<Input, Output, Packet, Subject>) {
    this.name = setup.name
    this.clock = setup.clock
    this.#setup = setup
    this.#context = context
    this.#inbox = new Inbox(context.program.lanes)
  }

  get disk(): SimDisk {
    return this.#setup.disk
  }

  localNow(): Instant {
    const virtual = this.state === 'suspended' ? this.#stoppedAt : this.#context.now()
    return Math.max(this.clock.local(virtual), this.#lastNow)
  }

  start(): void {
    if (this.state !== 'down') return
    const { random, disk } = this.#setup
    this.starts += 1
    this.state = 'running'
    this.incarnation = random.hex16()
    this.#lastNow = this.clock.local(this.#context.now())
    this.#note('start', { incarnation: this.incarnation, record: disk.record !== undefined })
    this.machine = this.#context.program.create({
      node: this.name,
      incarnation: this.incarnation,
      record: disk.record,
      random: random.fork(`start ${this.starts}`),
      now: this.#lastNow,
    })
    this.#context.observer.onStart?.(this)
    this.#turn([])
  }

  crash(): void {
    if (this.state === 'down') return
    invariant(!this.#busy, 'a node is not crashed from inside its own turn; use crashAfterOutputs')
    this.#end('crash')
  }

  crashAfterOutputs(count: number | undefined): void {
    if (this.state !== 'down') this.#outputsLeft = count
  }

  pause(): void {
    if (this.state === 'running') this.#stall('paused')
  }

  suspend(): void {
    if (this.state === 'running') this.#stall('suspended')
  }

  resume(options: ResumeOptions<Input> = {}): void {
    if (this.state !== 'paused' && this.state !== 'suspended') return
    if (this.state === 'suspended') this.clock.stoodStill(this.#context.now() - this.#stoppedAt)
    this.state = 'running'
    this.#note('resume', { afterMs: this.#context.now() - this.#stoppedAt })
    const first = options.first === undefined ? [] : [options.first]
    const isBefore = options.tick !== 'behind' && this.#isDue()
    this.#turn(isBefore ? [...first, this.#context.program.tick()] : first, !isBefore)
  }

  give(input: Input): void {
    if (this.state === 'down') return
    if (this.state !== 'running' && this.#inbox.size >= INBOX_MAX) return
    this.#inbox.put(input)
    if (this.state !== 'running') return
    if (this.#busy || this.#worksUntil > this.#context.now()) this.#scheduleTurn()
    else this.#turn([])
  }

  arrive(incarnation: Incarnation, from: Sender, packet: Packet): void {
    if (this.incarnation !== incarnation) return
    for (const input of this.#context.program.received(from, packet, this.name)) this.give(input)
  }

  /**
   * Handles these inputs first, and then waiting ones for the length of a turn. The tick comes last, if it is
   * due and allowed.
   */
  #turn(before: readonly Input[], mayTick = false): void {
    const { machine } = this
    if (machine === undefined) return
    const { observer, digest, now } = this.#context
    this.#busy = true
    this.#lastNow = this.localNow()
    this.#worksUntil = now()
    for (const input of before) this.#handle(machine, input)
    while (this.#worksUntil <= now() + WORK_MS) {
      const input = this.#inbox.take()
      if (input === undefined) break
      this.#handle(machine, input)
    }
    if (this.#worksUntil > now() + WORK_MS) this.#inbox.passOn()
    if (mayTick && this.#isDue()) {
      this.#lastNow = Math.max(this.#lastNow, machine.deadline() ?? 0)
      this.#handle(machine, this.#context.program.tick())
    }
    const outputs = machine.drain()
    digest.add(now() + this.#setup.index)
    digest.add(outputs.length)
    for (const output of outputs) {
      if (!this.#execute(output)) return
    }
    this.#busy = false
    observer.onTurn?.(this)
    if (this.#inbox.size > 0) this.#scheduleTurn()
    this.#rearm()
  }

  /**
   * Handles an input and charges its processing time, during which no other input is handled. That time
   * elapses after the turn, so outputs leave at the instant for which they were checked, and no delay hides a
   * bug.
   */
  #handle(machine: Subject, input: Input): void {
    this.#note('in', input)
    this.#context.observer.onInput?.(this, input)
    machine.handle(input, this.#lastNow)
    this.#context.observer.onHandled?.(this, input)
    this.#worksUntil += this.#setup.inputMs + (this.#context.program.extraInputMs?.(machine) ?? 0)
  }

  /** Begins a turn as soon as the process is free. */
  #scheduleTurn(): void {
    if (this.#turnScheduled) return
    this.#turnScheduled = true
    this.#later(Math.max(this.#context.now(), this.#worksUntil), () => {
      this.#turnScheduled = false
      if (this.state === 'running' && this.#inbox.size > 0) this.#turn([], true)
    })
  }

  /** Carries out an output. Returns false when the process has ended. */
  #execute(output: Output): boolean {
    if (this.#outputsLeft === 0) {
      this.#busy = false
      this.#end('crash')
      return false
    }
    if (this.#outputsLeft !== undefined) this.#outputsLeft -= 1
    this.#note('out', output)
    this.#context.observer.onOutput?.(this, output)
    const effect = this.#context.program.effect(output, this.name)
    if (effect.kind === 'send') for (const packet of effect.packets) this.#send(effect.to, packet)
    else if (effect.kind === 'store') this.#store(effect.write, effect.record)
    else if (effect.kind === 'stop') {
      this.#busy = false
      this.#end('stop')
      return false
    }
    return true
  }

  #send(to: NodeName, packet: Packet): void {
    const peer = this.#context.peer(to)
    // A connection joins two processes, so a packet for one incarnation of a node never reaches the next.
    const incarnation = peer?.incarnation
    if (peer === undefined || incarnation === undefined) return
    const from = { node: this.name, incarnation: this.incarnation as Incarnation }
    const flight = { packet, from: this.name, to, sentAt: this.#context.now() }
    for (const arrival of this.#context.network.route(flight)) {
      this.#context.queue.push(arrival, () => peer.arrive(incarnation, from, packet))
    }
  }

  #store(write: number, record: unknown): void {
    const { disk } = this.#setup
    const { program, now } = this.#context
    const item = { write, record }
    const { at, ok } = disk.begin(item, now())
    this.#later(at, () => {
      if (!disk.finish(item, ok)) return
      this.give(
        ok ? program.stored(write) : program.storeFailed(write, 'the disk failed the write'),
      )
    })
  }

  #stall(state: 'paused' | 'suspended'): void {
    this.#stoppedAt = this.#context.now()
    this.state = state
    this.#note(state, undefined)
  }

  #end(why: 'crash' | 'stop'): void {
    this.#note(why, undefined)
    this.#context.observer.onEnd?.(this, why)
    if (this.state === 'suspended') this.clock.stoodStill(this.#context.now() - this.#stoppedAt)
    this.#setup.disk.cut()
    this.state = 'down'
    this.incarnation = undefined
    this.machine = undefined
    this.#inbox = new Inbox(this.#context.program.lanes)
    this.#worksUntil = 0
    this.#turnScheduled = false
    this.#tickAt = undefined
    this.#outputsLeft = undefined
    this.#lastNow = 0
  }

  #isDue(): boolean {
    const deadline = this.machine?.deadline()
    return deadline !== undefined && deadline <= this.localNow() + ROUNDING_MS
  }

  #rearm(): void {
    const { machine } = this
    const deadline = machine?.deadline()
    if (machine === undefined || deadline === undefined || this.state !== 'running') return
    const { random, timerLateMs } = this.#setup
    const free = Math.max(this.#context.now(), this.#worksUntil)
    const due = this.clock.virtual(deadline)
    // A state machine with work left waits only for its next turn, not for a timer.
    const isLate = due <= free
    const portionMs = this.#context.program.portionMs?.(machine) ?? 0
    const latest = isLate ? free + LOOP_MS + portionMs : due + timerLateMs
    if (this.#tickAt !== undefined && this.#tickAt <= latest) return
    const at = isLate ? latest : due + drawWithin(random, timerLateMs)
    this.#tickAt = at
    this.#later(at, () => this.#onTimer(at))
  }

  #onTimer(at: Instant): void {
    if (this.#tickAt !== at) return
    this.#tickAt = undefined
    if (this.state !== 'running') return
    if (!this.#isDue() || this.#worksUntil > this.#context.now()) {
      this.#rearm()
      return
    }
    this.#turn([], true)
    this.#spins = this.#isDue() ? this.#spins + 1 : 0
    invariant(this.#spins < SPIN_MAX, `the machine of ${this.name} asks for ticks without end`)
  }

  /** Runs a callback later, unless the current process has died by then. */
  #later(at: Instant, run: () => void): void {
    const { incarnation } = this
    this.#context.queue.push(at, () => {
      if (this.incarnation === incarnation) run()
    })
  }

  #note(what: string, detail: unknown): void {
    this.#context.trace.add(this.#context.now(), this.name, what, detail)
  }
}
