/**
 * Several engines, each with the recovery that ships, and the links between them.
 *
 * What the world promises an engine, and nothing more: messages between two processes arrive in
 * order and once; between different pairs in any order (the random chooses). A message is tagged with
 * the epoch that its sender had installed; from a newer epoch than the receiver's it waits. Messages
 * between processes that are not in each other's view are dropped. A process that was cut off goes
 * on alone until somebody halts it, which happens before a view without it becomes active.
 */
import { createRandom, type Instant, type NodeId } from '@holdfast/primitives'
import type { Random } from '@holdfast/primitives/internal'
import { createRecovery, type Recovery, type RecoveryOutput } from '@holdfast/recovery'
import {
  createLockEngine,
  type EngineInput,
  type EngineOutput,
  type LockEngine,
} from '../../src/index.ts'
import type {
  EngineCall,
  EngineLimits,
  EngineMember,
  EngineMessage,
  SearchLimits,
} from '../../src/internal.ts'
import type { EngineEvent } from '../../src/model/messages.ts'
import type { Member, View } from './view-chain.ts'

/** A process: each restart of a node is another one. */
export interface Process {
  readonly serial: number
  readonly id: NodeId
  readonly engine: LockEngine
  readonly recovery: Recovery
  view: View | undefined
  active: boolean
  open: boolean
  state: 'up' | 'cut' | 'halted'
}

/** A direction between two nodes: `1>2`. */
export type Link = `${NodeId}>${NodeId}`

interface Parcel {
  readonly isForRecovery: boolean
  /** The view that the sender had installed. */
  readonly epoch: number
  /** `onDeliver` may replace the message. */
  message: unknown
  /** The parcel does not arrive before this instant. */
  readonly dueAt?: Instant
}

interface Channel {
  readonly from: Process
  readonly to: Process
  readonly parcels: Parcel[]
}

export interface ClusterOptions {
  readonly seed?: number | string
  readonly limits?: Partial<EngineLimits>
  readonly search?: Partial<SearchLimits>
  /** How long a message of an engine takes, ms. Only `pass` waits for it. Default 0. */
  readonly delayOf?: (message: EngineMessage) => number
  /** The option `loneLocks` of the engine. */
  readonly loneLocks?: boolean
  /** Gives each transfer record twice. */
  readonly repeatsTransfers?: boolean
  readonly onEvent?: (process: Process, session: number, event: EngineEvent) => void
  readonly onRoute?: (step: Extract<EngineOutput, { kind: 'route' }>) => void
  readonly onSend?: (from: Process, to: Process, message: unknown) => void
  readonly onDeliver?: (from: Process, to: Process, parcel: Parcel) => void
  readonly onPropose?: (process: Process, notes: readonly string[]) => void
  readonly onFact?: (process: Process, fact: unknown) => void
  /** After each step of an engine. */
  readonly onStep?: (process: Process) => void
}

export class Cluster {
  /** Chooses what is delivered next; a test may put another one in its place. */
  random: Random
  readonly processes: Process[] = []
  now: Instant = 0
  /** Engine messages between different processes so far. */
  sent = 0
  readonly #options: ClusterOptions
  readonly #channels = new Map<string, Channel>()

  constructor(options: ClusterOptions = {}) {
    this.#options = options
    this.random = createRandom(options.seed ?? 1)
  }

  /** A new start of node `id`; it is no member before it installs a view that names it. */
  boot(id: NodeId): Process {
    const { limits = {}, search = {}, loneLocks = true } = this.#options
    const engine = createLockEngine({ limits, search, loneLocks })
    const process: Process = {
      serial: this.processes.length + 1,
      id,
      engine,
      recovery: createRecovery(engine),
      view: undefined,
      active: false,
      open: false,
      state: 'up',
    }
    this.processes.push(process)
    return process
  }

  give(process: Process, input: EngineInput): void {
    if (process.state === 'halted') return
    process.engine.handle(input, this.now)
    this.#drain(process)
  }

  call(process: Process, session: number, call: EngineCall): void {
    this.give(process, { kind: 'call', session, call })
  }

  install(process: Process, view: View): void {
    if (process.state === 'halted') return
    Object.assign(process, { view, active: false, open: false })
    const installed = engineViewOf(view, process)
    process.recovery.handle({ kind: 'view-installed', view: installed }, this.now)
    this.#drain(process)
  }

  /** Lets an engine finish its long work. */
  goOn(process: Process): void {
    process.recovery.handle({ kind: 'tick' }, this.now)
    this.#drain(process)
    this.give(process, { kind: 'tick' })
  }

  /** When the engine next has something to do. */
  dueAt({ recovery, engine }: Process): Instant | undefined {
    return recovery.deadline() ?? engine.deadline()
  }

  /** The caller saw to it that the view may be active. */
  activate(process: Process): void {
    const { state, active, view, recovery } = process
    if (state === 'halted' || active || view === undefined) return
    process.active = true
    recovery.handle({ kind: 'view-activated', epoch: view.epoch }, this.now)
    this.#drain(process)
  }

  /** Cuts the process off from all others; it does not know. */
  cut(process: Process): void {
    if (process.state === 'up') process.state = 'cut'
  }

  /** Stops the process; what it sent may still arrive: all of it, or with `lose` some beginning of it. */
  halt(process: Process, { lose = false }: { lose?: boolean } = {}): void {
    const wasCut = process.state === 'cut'
    process.state = 'halted'
    for (const channel of this.#channels.values()) {
      const isMute = channel.to === process || (wasCut && channel.from === process)
      if (isMute) channel.parcels.length = 0
      if (lose && channel.from === process) {
        channel.parcels.length = this.random.below(channel.parcels.length + 1)
      }
    }
  }

  /** Delivers one parcel of some pair; false when nothing can be delivered. */
  deliverOne(accepts: (from: Process, to: Process) => boolean = () => true): boolean {
    const ready = [...this.#channels.values()].filter(
      (channel) => isReady(channel, this.now) && accepts(channel.from, channel.to),
    )
    if (ready.length === 0) return false
    this.#deliver(this.random.pick(ready))
    return true
  }

  /** Delivers the oldest messages of one link. */
  deliver(link: Link, count = 1): void {
    for (let number = 0; number < count; number += 1) {
      const isDelivered = this.deliverOne((from, to) => `${from.id}>${to.id}` === link)
      if (!isDelivered) throw new Error(`nothing more comes over ${link}`)
    }
  }

  /** Delivers until nothing is under way that can be delivered. */
  settle(accepts?: (from: Process, to: Process) => boolean): void {
    let steps = 0
    while (this.deliverOne(accepts)) {
      steps += 1
      if (steps > 200_000) throw new Error('the engines never stop talking')
    }
  }

  /** Lets time pass: every deadline up to then is kept, and what is said is delivered. */
  pass(ms: number): void {
    const end = this.now + ms
    let turns = 0
    for (;;) {
      this.settle()
      const due = this.#nextDeadline()
      const arrival = this.#nextArrival()
      if (arrival <= Math.min(end, due?.at ?? end)) {
        this.now = arrival
        continue
      }
      if (due === undefined || due.at > end) break
      turns += 1
      if (turns > 10_000) throw new Error('an engine never stops asking for ticks')
      this.now = Math.max(this.now, due.at)
      this.goOn(due.process)
    }
    this.now = end
  }

  /** The messages in flight between two nodes, oldest first. */
  underWay(from: NodeId, to: NodeId): readonly unknown[] {
    return [...this.#channels.values()]
      .filter((channel) => channel.from.id === from && channel.to.id === to)
      .flatMap((channel) => channel.parcels)
      .map(({ message }) => message)
  }

  #nextArrival(): Instant {
    const heads = [...this.#channels.values()].map(({ parcels }) => parcels[0]?.dueAt ?? 0)
    return Math.min(...heads.filter((at) => at > this.now))
  }

  #nextDeadline(): { process: Process; at: Instant } | undefined {
    let first: { process: Process; at: Instant } | undefined
    for (const process of this.processes) {
      if (process.state === 'halted') continue
      const at = this.dueAt(process)
      if (at !== undefined && (first === undefined || at < first.at)) first = { process, at }
    }
    return first
  }

  #deliver(channel: Channel): void {
    const parcel = channel.parcels.shift()
    const { from, to } = channel
    if (parcel === undefined || to.view === undefined || !isMember(to.view, from)) return
    this.#options.onDeliver?.(from, to, parcel)
    const { epoch, message, isForRecovery } = parcel
    const received = { kind: 'received', from: from.id, epoch, message } as const
    if (!isForRecovery) {
      this.give(to, received)
      return
    }
    to.recovery.handle(received, this.now)
    this.#drain(to)
    if (!this.#options.repeatsTransfers) return
    to.recovery.handle(received, this.now)
    this.#drain(to)
  }

  #drain(process: Process): void {
    // Transfers go before the calls that the engine sends again behind them.
    for (const output of process.recovery.drain()) this.#recover(process, output)
    for (const output of process.engine.drain()) this.#carryOut(process, output)
    if (process.recovery.isBusy()) {
      process.recovery.handle({ kind: 'tick' }, this.now)
      this.#drain(process)
      return
    }
    this.#options.onStep?.(process)
  }

  #recover(process: Process, output: RecoveryOutput): void {
    if (output.kind === 'rejected') throw new Error(`${process.id} rejects: ${output.reason}`)
    if (output.kind === 'recovered') process.open = true
    if (output.kind !== 'send') return
    const { epoch } = output.message
    this.#post(process, output.to, { isForRecovery: true, epoch, message: output.message })
  }

  #carryOut(process: Process, output: EngineOutput): void {
    switch (output.kind) {
      case 'send': {
        const { to: id, message } = output
        const epoch = process.view?.epoch ?? 0
        this.sent += 1
        const dueAt = this.now + (this.#options.delayOf?.(message) ?? 0)
        const to = this.#post(process, id, { isForRecovery: false, epoch, message, dueAt })
        this.#options.onSend?.(process, to, message)
        break
      }
      case 'event':
        this.#options.onEvent?.(process, output.session, output.event)
        break
      case 'route':
        this.#options.onRoute?.(output)
        break
      case 'orphans-taken':
        break
      case 'propose':
        this.#options.onPropose?.(process, output.notes)
        break
      default:
        this.#options.onFact?.(process, output.fact)
    }
  }

  #post(from: Process, toId: NodeId, parcel: Parcel): Process {
    const member = from.view?.members.find((one) => one.id === toId)
    if (member === undefined || toId === from.id) {
      const what = JSON.stringify(parcel, (_key, value) =>
        typeof value === 'bigint' ? String(value) : value,
      )
      throw new Error(`node ${from.id} sends ${what} to ${toId}, itself or no member of its view`)
    }
    const to = this.processes[member.serial - 1] as Process
    const key = `${from.serial}>${to.serial}`
    const channel = this.#channels.get(key) ?? { from, to, parcels: [] }
    this.#channels.set(key, channel)
    if (to.state !== 'halted') channel.parcels.push(parcel)
    return to
  }
}

/** Accepts every link but these. */
export function allBut(...slow: readonly Link[]): (from: Process, to: Process) => boolean {
  return (from, to) => !slow.includes(`${from.id}>${to.id}`)
}

function isReady({ from, to, parcels }: Channel, now: Instant): boolean {
  const head = parcels[0]
  if (head === undefined || to.state !== 'up' || from.state === 'cut') return false
  return to.view !== undefined && head.epoch <= to.view.epoch && (head.dueAt ?? now) <= now
}

function isMember(view: View, process: Process): boolean {
  return view.members.some((member) => member.serial === process.serial)
}

function engineViewOf(view: View, process: Process): Parameters<LockEngine['install']>[0] {
  const toMember = ({ id, joined, eligible, weight }: Member): EngineMember => ({
    id,
    joined,
    eligible,
    weight,
    name: `n${id}`,
  })
  return {
    epoch: view.epoch,
    founded: view.founded,
    lastActive: view.lastActive,
    self: process.id,
    members: view.members.map(toMember),
    notes: view.notes.map(({ text }) => text),
    ...(view.evicted === undefined ? {} : { evicted: view.evicted }),
  }
}
