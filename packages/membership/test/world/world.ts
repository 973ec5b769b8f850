import {
  createMembership,
  type Membership,
  type MembershipInput,
  type MembershipOptions,
  type MembershipOutput,
  type MembershipTiming,
  TIMING_DEFAULT,
} from '@holdfast/membership'
import type { DurableRecord, MembershipMessage } from '@holdfast/membership/internal'
import { createRandom } from '@holdfast/primitives'
import type { Random } from '@holdfast/primitives/internal'
import { createSimulation, type Program, type Simulation } from '@holdfast/simulator'
import type { DiskBehaviour, Effect, NodeStart, Verdict } from '@holdfast/simulator/internal'
import type { Host, HostOptions, Process } from './host.ts'
import { createInvariants, type Invariants } from './invariants.ts'

export interface WorldOptions {
  readonly seed: number | string
  readonly timing?: MembershipTiming
  readonly genesis: readonly string[]
  readonly votes?: Readonly<Record<string, number>>
  readonly hosts?: Readonly<Record<string, Partial<HostOptions>>>
  readonly tieBreaker?: string
  readonly votersMax?: number
  readonly fencing?: boolean
  readonly faults?: Partial<Faults>
  /** No invariant is checked: for runs in which nodes forget, or found a second cluster. */
  readonly isUnchecked?: boolean
}

/** What the network and the disks do when no rule decides. */
export interface Faults {
  /** From and to. */
  readonly storeMs: readonly [number, number]
  readonly lossPercent: number
  readonly repeatPercent: number
}

const noFaults: Faults = { storeMs: [1, 1], lossPercent: 0, repeatPercent: 0 }

/** For directed schedules: 'drop', a delay in milliseconds, or `undefined` for the usual. */
export type Rule = (
  from: string,
  to: string,
  message: MembershipMessage,
) => 'drop' | number | undefined

export interface HowToStart {
  readonly disk?: 'kept' | 'lost'
  /** What this start is given; `none` leaves it to the cluster. Default: that of the world, until there is a view. */
  readonly timing?: MembershipTiming | 'none'
  /** What the release that runs speaks. Default: this one. */
  readonly protocols?: MembershipOptions['protocols']
}

/** A cluster of membership machines in simulation. */
export class World {
  readonly options: WorldOptions
  readonly timing: MembershipTiming
  readonly random: Random
  readonly hosts = new Map<string, Host>()
  readonly processes: Process[] = []
  rule: Rule | undefined
  readonly #invariants: Invariants | undefined
  readonly #simulation: Simulation<MembershipInput, MembershipOutput, MembershipMessage, Membership>
  /** Ordered pairs `from>to` that lose everything. */
  readonly #cuts = new Set<string>()
  /** Pairs of processes of which the first has reached the second one. */
  readonly #channels = new Set<string>()
  #how: HowToStart = {}

  constructor(options: WorldOptions) {
    this.options = options
    this.timing = options.timing ?? TIMING_DEFAULT
    this.random = createRandom(`world ${options.seed}`)
    this.#invariants = options.isUnchecked === true ? undefined : createInvariants(this)
    this.#simulation = createSimulation({
      seed: options.seed,
      nodes: [],
      program: this.#program(),
      observer: {
        onTurn: () => this.#invariants?.afterTurn(),
        onInput: ({ disk }, { kind }) => {
          if (kind === 'stored') this.#invariants?.onStored(disk.record as DurableRecord)
        },
      },
    })
    this.#simulation.network.install(({ from, to, packet }) => this.#judge(from, to, packet))
    for (const node of options.genesis) {
      this.addHost(node, { votes: options.votes?.[node] ?? 1, ...options.hosts?.[node] })
    }
    for (const [node, own] of Object.entries(options.hosts ?? {})) {
      if (!this.hosts.has(node)) this.addHost(node, { votes: 0, ...own })
    }
    this.setFaults(options.faults ?? {})
  }

  get now(): number {
    return this.#simulation.now
  }

  addHost(node: string, options: HostOptions): void {
    const clockOffsetMs = this.random.below(1_000_000)
    this.#simulation.add({ name: node, clockOffsetMs, timerLateMs: 0 })
    const sim = this.#simulation.node(node)
    sim.disk.setBehaviour(diskOf(noFaults))
    const [address, listed] = [`addr-${node}`, `addr-${node}`]
    const nothing = { process: undefined, unanswered: undefined }
    this.hosts.set(node, { node, sim, options, address, listed, ...nothing })
  }

  setFaults(change: Partial<Faults>): void {
    const faults = { ...noFaults, ...change }
    this.#simulation.network.setDefaultPath({
      latency: { kind: 'constant', ms: 0.5 },
      lossPerMille: 10 * faults.lossPercent,
      repeatPerMille: 10 * faults.repeatPercent,
      ordered: false,
    })
    for (const { sim } of this.hosts.values()) sim.disk.setBehaviour(diskOf(faults))
  }

  localNow(node: string): number {
    return this.host(node).sim.localNow()
  }

  host(node: string): Host {
    const host = this.hosts.get(node)
    if (host === undefined) throw new Error(`no host ${node}`)
    return host
  }

  process(node: string): Process {
    const { process } = this.host(node)
    if (process === undefined) throw new Error(`no process on ${node}`)
    return process
  }

  start(node: string, how: HowToStart = {}): Process {
    const { sim, process } = this.host(node)
    if (process?.ended !== undefined) sim.crash()
    if (how.disk === 'lost') sim.disk.record = undefined
    this.#how = how
    sim.start()
    sim.give({ kind: 'tick' })
    return this.process(node)
  }

  crash(node: string): void {
    const host = this.host(node)
    if (host.process !== undefined) host.process.ended ??= 'crashed'
    host.process = undefined
    host.sim.crash()
  }

  /** Stops a process for so long; with `suspend` its clock stands still too. */
  pause(node: string, forMs: number, kind: 'pause' | 'suspend' = 'pause'): void {
    const { sim } = this.host(node)
    if (sim.state !== 'running') return
    sim[kind]()
    const first = kind === 'suspend' ? { first: { kind: 'clock-jumped' } as const } : {}
    this.at(forMs, () => sim.resume({ ...first, tick: 'behind' }))
  }

  input(node: string, input: MembershipInput): void {
    this.host(node).sim.give(input)
  }

  /** From now on no write of this disk ends, until `answerDisk`. */
  hangDisk(node: string): void {
    this.host(node).unanswered ??= []
  }

  answerDisk(node: string): void {
    const host = this.host(node)
    const writes = host.unanswered ?? []
    host.unanswered = undefined
    for (const { write, record } of writes) {
      host.sim.disk.record = record
      host.sim.give({ kind: 'stored', write })
    }
  }

  cut(from: string, to: string): void {
    this.#cuts.add(`${from}>${to}`)
  }

  cutBoth(a: string, b: string): void {
    this.cut(a, b)
    this.cut(b, a)
  }

  isolate(node: string): void {
    for (const other of this.hosts.keys()) if (other !== node) this.cutBoth(node, other)
  }

  healAll(): void {
    this.#cuts.clear()
  }

  run(forMs: number): void {
    this.#simulation.run(this.now + forMs)
  }

  /** Runs until `condition` holds; returns how long it took, or `undefined` after `limitMs`. */
  runUntil(condition: () => boolean, limitMs: number): number | undefined {
    const from = this.now
    if (!condition()) this.#simulation.run(from + limitMs, condition)
    return condition() ? this.now - from : undefined
  }

  at(inMs: number, action: () => void): void {
    this.#simulation.after(inMs, action)
  }

  mayContinue(process: Process): boolean {
    return this.#isAble(process) && process.machine.mayContinue(this.localNow(process.node))
  }

  mayTakeOver(process: Process): boolean {
    return this.#isAble(process) && process.machine.mayTakeOver(this.localNow(process.node))
  }

  /** True when each of these nodes may take over. */
  serves(...nodes: readonly string[]): boolean {
    return nodes.every((node) => this.mayTakeOver(this.process(node)))
  }

  /** The node that this one takes for the leader. */
  leaderAt(node: string): string {
    return this.process(node).machine.status(0).leader ?? 'nobody'
  }

  /** The voters in the view of that node. */
  votersAt(node: string): readonly string[] {
    return this.process(node).machine.view?.voters.map((voter) => voter.node) ?? []
  }

  /** A paused process may be between two instructions. One whose clock stands still learns that first. */
  #isAble({ ended, node }: Process): boolean {
    return ended === undefined && this.host(node).sim.state !== 'suspended'
  }

  #program(): Program<MembershipInput, MembershipOutput, MembershipMessage, Membership> {
    return {
      create: (start) => this.#create(start),
      effect: (output, node) => this.#effectOf(output, node),
      tick: () => ({ kind: 'tick' }),
      received: (from, message, node) => {
        this.#channels.add(`${from.incarnation} ${this.process(node).incarnation}`)
        return [{ kind: 'received', from, message }]
      },
      stored: (write) => ({ kind: 'stored', write }),
      storeFailed: (write, reason) => ({ kind: 'store-failed', write, reason }),
    }
  }

  #create(start: NodeStart): Membership {
    const { node, incarnation } = start
    const machine = createMembership(this.#optionsOf(start))
    const said = { views: [], activated: [], facts: [], fences: [], ordered: [] }
    const process = { node, incarnation, machine, ...said, ended: undefined, endedReason: '' }
    this.processes.push(process)
    this.host(node).process = process
    return machine
  }

  #optionsOf({ node, incarnation, record, random }: NodeStart): MembershipOptions {
    const {
      seed,
      faults,
      hosts,
      isUnchecked,
      genesis,
      votes = {},
      timing,
      ...agreed
    } = this.options
    const { address, options } = this.host(node)
    const { votes: ownVotes, weight, genesis: first = genesis, peers = genesis, ...own } = options
    // A cluster that exists has agreed on a timing, which may have changed since.
    const isFounded = this.processes.some(({ views }) => views.length > 0)
    const { protocols, timing: given = isFounded ? 'none' : this.timing } = this.#how
    return {
      cluster: 'test',
      self: {
        node,
        incarnation,
        address,
        votes: ownVotes,
        ...(weight === undefined ? {} : { weight }),
      },
      genesis: first.map((voter) => ({ node: voter, votes: votes[voter] ?? 1 })),
      seeds: peers.map((peer) => ({ node: peer, address: this.host(peer).listed })),
      ...agreed,
      ...own,
      ...(given === 'none' ? {} : { timing: given }),
      ...(protocols === undefined ? {} : { protocols }),
      // Whoever forgets everything needs a clock that does not.
      ...(own.inMemory === true || isUnchecked === true
        ? { founded: Math.floor(this.now / 125) }
        : {}),
      record,
      random,
    }
  }

  #effectOf(output: MembershipOutput, node: string): Effect<MembershipMessage> {
    const host = this.host(node)
    const process = this.process(node)
    this.#invariants?.onOutput(process, output)
    switch (output.kind) {
      case 'send':
        return this.#send(process, output)
      case 'store':
        if (host.unanswered === undefined) return output
        host.unanswered.push(output)
        break
      case 'installed':
        process.views.push(output.view)
        this.#invariants?.onInstalled(process, output.view)
        break
      case 'activated':
        process.activated.push(output.epoch)
        this.#invariants?.onActivated(process, output.epoch)
        break
      case 'observed':
        process.facts.push({ at: this.now, fact: output.fact })
        break
      case 'fence':
        process.fences.push({ node: output.node, incarnation: output.incarnation })
        break
      case 'ordered':
        process.ordered.push(output)
        break
      default:
        process.ended = output.kind
        process.endedReason = 'reason' in output ? output.reason : ''
        // What it says in the same turn still leaves.
        this.at(0, () => {
          if (host.process === process) host.sim.crash()
        })
    }
    return { kind: 'none' }
  }

  /** By its address, or over the channel that the other one opened. */
  #send(
    from: Process,
    { to: { node, address }, message }: Extract<MembershipOutput, { kind: 'send' }>,
  ): Effect<MembershipMessage> {
    this.#invariants?.onMessage(from, node, message)
    const target = this.hosts.get(node)
    const isOpen = this.#channels.has(`${target?.process?.incarnation} ${from.incarnation}`)
    if (target?.address !== address && !isOpen) return { kind: 'none' }
    return { kind: 'send', to: node, packets: [message] }
  }

  #judge(from: string, to: string, message: MembershipMessage): Verdict {
    if (this.#cuts.has(`${from}>${to}`)) return 'drop'
    const verdict = this.rule?.(from, to, message) ?? 'pass'
    return typeof verdict === 'number' ? { delaysMs: [verdict] } : verdict
  }
}

/** A world whose first voters have just started. By default the seed is 1, and they are `a`, `b` and `c`. */
export function found(options: Partial<WorldOptions> = {}): World {
  const world = new World({ seed: 1, genesis: ['a', 'b', 'c'], ...options })
  for (const node of world.options.genesis) world.start(node)
  return world
}

/** The same world, after it has run for so long. */
export function started(options: Partial<WorldOptions>, forMs = 4000): World {
  const world = found(options)
  world.run(forMs)
  return world
}

function diskOf({ storeMs: [minMs, maxMs] }: Faults): DiskBehaviour {
  return { latency: { kind: 'uniform', minMs, maxMs }, failurePerMille: 0 }
}
