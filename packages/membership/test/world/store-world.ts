import {
  createMembership,
  type Membership,
  type MembershipOptions,
  type MembershipOutput,
} from '@holdfast/membership'
import type { Nearby, SharedRecord } from '@holdfast/membership/internal'
import { createRandom } from '@holdfast/primitives'

interface Process {
  readonly node: string
  readonly incarnation: string
  readonly machine: Membership
  readonly outputs: MembershipOutput[]
  /** True once it had a lease and has lost it. */
  hasStopped: boolean
}

const STEP_MS = 10

/** Machines on one store, with the timing of production. Messages and answers take one step. The swarm has the races. */
export class StoreWorld {
  now = 0
  record: SharedRecord | undefined
  timeline: string | undefined
  /** The nodes that track no timeline, as those of 0.2.0. */
  readonly blind = new Set<string>()
  writes = 0
  /** Which nodes the store does not answer. */
  isAway: (node: string) => boolean = () => false
  /** How long the store takes before it executes a request. */
  storeDelayMs: (request) => number = () => 0
  /** How long the store takes after it has executed a request. A failed write then reads the record. */
  answerDelayMs: (request) => number = () => 0
  isCut: (from: string, to: string) => boolean = () => false
  /** How long messages wait until that node reads them. */
  readonly lagMs = new Map<string, number>()
  /** The nodes whose timers fire only at multiples of that many ms. */
  readonly tickMs = new Map<string, number>()
  /** The nodes that use another store. Nodes with the same entry share it. */
  readonly elsewhere = new Map<string, { record: SharedRecord | undefined }>()
  /** The nodes that know their store by another address than the writer of the record. */
  readonly foreign = new Set<string>()
  /** What a node's machine knows of deaths. */
  nearby: Nearby | undefined
  /** Each message that was sent, as `from to kind`. */
  readonly sent = new Set<string>()
  readonly #running = new Map<string, Process>()
  #delayed = []
  readonly #random = createRandom('store world')

  start(node: string, options: Partial<MembershipOptions> = {}): Process {
    const incarnation = options.self?.incarnation ?? this.#random.hex16()
    const machine = createMembership({
      cluster: 'test',
      self: { node, incarnation, address: node, votes: 0 },
      genesis: [],
      seeds: [],
      store: {},
      random: createRandom(incarnation),
      ...options,
    })
    const process = { node, incarnation, machine, outputs: [], hasStopped: false }
    this.#running.set(node, process)
    return process
  }

  at(node: string): Process {
    return this.#running.get(node) as Process
  }

  crash(...nodes: string[]): void {
    for (const node of nodes) this.#running.delete(node)
  }

  leave(...nodes: string[]): void {
    for (const { machine } of nodes.map((node) => this.at(node))) {
      machine.handle({ kind: 'leave' }, this.now)
      machine.handle({ kind: 'handed-over' }, this.now)
    }
  }

  /** The seconds until exactly these nodes are the members of an active view; Infinity after five minutes. */
  secondsUntil(...nodes: string[]): number {
    const from = this.now
    const serves = ({ machine }: Process) =>
      machine.mayTakeOver(this.now) &&
      String(machine.view?.members.map(({ node }) => node)) === String(nodes)
    while (!nodes.every((node) => serves(this.at(node)))) {
      if (this.now - from > 300_000) return Number.POSITIVE_INFINITY
      this.run(STEP_MS)
    }
    return (this.now - from) / 1_000
  }

  run(forMs: number): void {
    for (const until = this.now + forMs; this.now < until;) {
      this.now += STEP_MS
      const due = this.#delayed.filter(({ at }) => at <= this.now)
      this.#delayed = this.#delayed.filter(({ at }) => at > this.now)
      for (const { deliver } of due) deliver()
      const turns = [...this.#running.values()].map((process) => {
        const isDue = (process.machine.deadline() ?? Number.POSITIVE_INFINITY) <= this.now
        if (isDue && this.now % (this.tickMs.get(process.node) ?? STEP_MS) === 0)
          process.machine.handle({ kind: 'tick' }, this.now)
        return [process, process.machine.drain()] as const
      })
      for (const [process, outputs] of turns)
        for (const output of outputs) this.#carryOut(process, output)
    }
  }

  #carryOut(process: Process, output: MembershipOutput): void {
    const { node, incarnation } = process
    if (output.kind === 'send') {
      const input = {
        kind: 'received',
        from: { node, incarnation },
        message: output.message,
      } as const
      this.sent.add(`${node} ${output.to.node} ${output.message.kind}`)
      if (!this.isCut(node, output.to.node)) this.#deliver(output.to.node, input)
    } else if (output.kind !== 'register-request') {
      process.outputs.push(output)
      process.hasStopped ||= output.kind === 'observed' && output.fact.kind === 'lease-lost'
    } else if (!this.isAway(node)) {
      this.#after(this.storeDelayMs(output), () => this.#serve(process, output))
    }
  }

  #after(delayMs: number, deliver: () => void): void {
    if (delayMs === 0) deliver()
    else this.#delayed.push({ at: this.now + delayMs, deliver })
  }

  #deliver(to: string, input): void {
    const deliver = () => this.#running.get(to)?.machine.handle(input, this.now)
    const lagMs = input.from.node === to ? undefined : this.lagMs.get(to)
    if (lagMs === undefined) deliver()
    else this.#delayed.push({ at: this.now + lagMs, deliver })
  }

  #serve({ node, machine }: Process, output): void {
    const { request, swap, timeline: known } = output
    const store = this.elsewhere.get(node) ?? this
    const timeline = this.blind.has(node) ? undefined : store.timeline
    const isSwapped =
      swap !== undefined && known === timeline && swap.expected === store.record?.stamp
    if (isSwapped) store.record = swap.next
    this.writes += Number(isSwapped)
    const read = store.record
    this.#after(this.answerDelayMs(output), () => {
      const record = swap ? store.record : read
      const outcome = isSwapped
        ? { outcome: 'swapped' }
        : { outcome: 'found', record, timeline, isForeign: this.foreign.has(node) }
      const answer = { kind: 'register-answer', request, nearby: this.nearby, ...outcome }
      machine.handle(answer, this.now)
    })
  }
}

/** A cluster of these nodes that has been quiet for a while. The first one leads. */
export function settled(names: string, options: Partial<MembershipOptions> = {}): StoreWorld {
  const world = new StoreWorld()
  for (const node of names) world.start(node, options)
  world.secondsUntil(...names)
  world.run(6_000)
  return world
}
