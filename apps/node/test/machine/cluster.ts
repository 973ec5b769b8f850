/**
 * Node machines on a virtual clock: packets take 1 ms, records are written at once, nothing is lost
 * unless a test cuts it. Small on purpose: the simulator of the swarm is the one with the faults.
 */

import { type MembershipTiming, TIMING_DEFAULT } from '@holdfast/membership'
import { createRandom } from '@holdfast/primitives'
import type { SessionCall, SessionEvent } from '@holdfast/session'
import {
  createNodeMachine,
  type NodeFact,
  type NodeInput,
  type NodeMachine,
  type NodeMachineOptions,
  type NodeOutput,
} from '../../src/machine/index.ts'

interface Running {
  readonly name: string
  readonly incarnation: string
  readonly machine: NodeMachine
  readonly events: Map<number, SessionEvent[]>
  readonly facts: { readonly at: number; readonly fact: NodeFact }[]
  up: boolean
  tickedAt?: number
}

export type StartOptions = Omit<NodeMachineOptions, 'membership'> & { readonly record?: unknown }

type Numberless<Call> = Call extends unknown ? Omit<Call, 'call'> : never
type Terms = Partial<Extract<SessionCall, { readonly kind: 'request' }>>
type Completion = Extract<SessionEvent, { readonly kind: 'completion' }>

/** No lock that is free takes longer, in ms. */
const GRANT_MS = 2_000

/** The terms that name a resource of the lockspace `test`. */
export const named = (name: string | number) => ({
  resource: { space: 'test', name: String(name) },
})

export class MachineCluster {
  now = 0
  latencyMs = 1
  diskMs = 0
  /** What the next node that starts speaks, if not the versions of this release. */
  protocols: { readonly oldest: number; readonly newest: number } | undefined
  /** The shortest time between two ticks of a node. So work in chunks takes time. */
  turnMs = 0
  readonly nodes = new Map<string, Running>()
  /** The last record of each node. */
  readonly records = new Map<string, unknown>()
  /** Pairs as `n1>n2`. The first node's lock messages to the second get lost, and its heartbeats arrive. */
  readonly stalled = new Set<string>()
  readonly #names: readonly string[]
  readonly #weights: Readonly<Record<string, number>>
  readonly #timing: MembershipTiming
  readonly #cut = new Set<string>()
  #events: { at: number; run: () => void }[] = []
  #session = 0
  #call = 0

  constructor(
    names: readonly string[] = ['n1', 'n2', 'n3'],
    weights: Readonly<Record<string, number>> = {},
    { timing = TIMING_DEFAULT, protocols = undefined } = {},
  ) {
    this.protocols = protocols
    this.#timing = timing
    this.#names = names
    this.#weights = weights
    for (const name of names) this.start(name)
  }

  /** A node that is not one of the first joins as a member without a vote. */
  start(name: string, { record, ...options }: StartOptions = {}): void {
    const random = createRandom(`${name} ${this.now}`)
    const incarnation = random.hex16()
    const address = (node: string): string => `sim://${node}`
    const others = this.#names.filter((other) => other !== name)
    const machine = createNodeMachine({
      idOf: (secret) => secret.slice(0, 32),
      ...options,
      membership: {
        cluster: 'test',
        self: {
          node: name,
          incarnation,
          address: address(name),
          votes: this.#names.includes(name) ? 1 : 0,
          weight: this.#weights[name] ?? 1,
        },
        genesis: this.#names.map((node) => ({ node, votes: 1 })),
        seeds: others.map((node) => ({ node, address: address(node) })),
        timing: this.#timing,
        protocols: this.protocols,
        random,
        record,
      },
    })
    const running = { name, incarnation, machine, events: new Map(), facts: [], up: true }
    this.nodes.set(name, running)
    this.give(name, { kind: 'tick' })
  }

  crash(name: string): void {
    this.#node(name).up = false
  }

  cut(name: string): void {
    this.#cut.add(name)
  }

  give(name: string, input: NodeInput): void {
    const node = this.#node(name)
    if (!node.up) return
    if (input.kind === 'tick') node.tickedAt = this.now
    node.machine.handle(input, this.now)
    for (const output of node.machine.drain()) this.#carryOut(node, output)
  }

  /** Lets time pass. */
  run(lengthMs: number): void {
    const end = this.now + lengthMs
    for (;;) {
      const deadline = this.#nextDeadline()
      const event = this.#events[0]
      const at = Math.min(deadline?.at ?? end, event?.at ?? end)
      if (at >= end) break
      this.now = Math.max(this.now, at)
      if (event !== undefined && event.at <= at) this.#events.shift()?.run()
      else if (deadline !== undefined) this.give(deadline.name, { kind: 'tick' })
    }
    this.now = end
  }

  /** Runs until all nodes have recovered in the first view. */
  ready(): this {
    this.runUntil(() => this.#names.every((name) => this.at(name, 'recovered', 1) !== undefined))
    return this
  }

  /** Runs until the condition holds; gives how long that took. */
  runUntil(condition: () => boolean, boundMs = 20_000): number {
    const begin = this.now
    while (!condition()) {
      if (this.now - begin > boundMs) throw new Error('it did not come about in time')
      this.run(5)
    }
    return this.now - begin
  }

  session(name: string): number {
    this.#session += 1
    this.give(name, { kind: 'session-opened', session: this.#session, label: 'test' })
    return this.#session
  }

  /** Gives a call a number and hands it over. */
  call(name: string, session: number, call: Numberless<SessionCall>): number {
    this.#call += 1
    const numbered = { ...call, call: this.#call } as SessionCall
    this.give(name, { kind: 'session-call', session, call: numbered })
    return this.#call
  }

  /** Requests EX without any flag, unless the terms say more. */
  request(name: string, session: number, lock: number, terms: string | Terms): number {
    const plain = { mode: 'EX', noQueue: false, useValue: false, notify: false } as const
    const more = typeof terms === 'string' ? named(terms) : terms
    return this.call(name, session, { kind: 'request', lock, ...named('job'), ...plain, ...more })
  }

  /** Requests, and runs until the lock is granted. */
  take(...asked: Parameters<MachineCluster['request']>): void {
    const call = this.request(...asked)
    this.runUntil(() => this.isGranted(asked[0], asked[1], call), GRANT_MS)
  }

  isGranted(name: string, session: number, call: number): boolean {
    return this.completion(name, session, call)?.outcome === 'granted'
  }

  ping(name: string, session: number): number {
    return this.call(name, session, { kind: 'ping', sent: this.now })
  }

  /** Runs until the node has stopped; gives how long that took. */
  untilStopped(name: string, boundMs?: number): number {
    return this.runUntil(() => this.machine(name).stopped, boundMs)
  }

  machine(name: string): NodeMachine {
    return this.#node(name).machine
  }

  heard(name: string, session: number): readonly SessionEvent[] {
    return this.#node(name).events.get(session) ?? []
  }

  kindsHeard(name: string, session: number): readonly string[] {
    return this.heard(name, session).map(({ kind }) => kind)
  }

  /** The first event with the number of that call. */
  answer(name: string, session: number, call: number): SessionEvent | undefined {
    return this.heard(name, session).find((event) => 'call' in event && event.call === call)
  }

  completion(name: string, session: number, call: number): Completion | undefined {
    const isIt = (event: SessionEvent): event is Completion =>
      event.kind === 'completion' && event.call === call
    return this.heard(name, session).find(isIt)
  }

  /** When the node observed a fact of that kind in that epoch. */
  at(
    name: string,
    kind: 'installed' | 'activated' | 'recovered',
    epoch: number,
  ): number | undefined {
    const seen = this.#node(name).facts.find(
      ({ fact }) => fact.kind === kind && 'epoch' in fact && fact.epoch === epoch,
    )
    return seen?.at
  }

  #node(name: string): Running {
    const node = this.nodes.get(name)
    if (node === undefined) throw new Error(`there is no node ${name}`)
    return node
  }

  protected dueAt(machine: NodeMachine): number | undefined {
    return machine.deadline()
  }

  #nextDeadline(): { readonly at: number; readonly name: string } | undefined {
    let next: { at: number; name: string } | undefined
    for (const { name, machine, up, tickedAt = 0 } of this.nodes.values()) {
      const due = up ? this.dueAt(machine) : undefined
      const at = due === undefined ? undefined : Math.max(due, tickedAt + this.turnMs)
      if (at !== undefined && (next === undefined || at < next.at)) next = { at, name }
    }
    return next
  }

  #carryOut(from: Running, output: NodeOutput): void {
    if (output.kind === 'send') {
      const { to } = output
      const { link: _, ...heartbeats } = output.packet
      const packet = this.stalled.has(`${from.name}>${to.node}`) ? heartbeats : output.packet
      if (this.#cut.has(from.name) || this.#cut.has(to.node)) return
      const source = { node: from.name, incarnation: from.incarnation }
      this.later(this.latencyMs, () => this.give(to.node, { kind: 'packet', from: source, packet }))
    } else if (output.kind === 'store') {
      const { write, record } = output
      this.records.set(from.name, record)
      this.later(this.diskMs, () => this.give(from.name, { kind: 'stored', write }))
    } else if (output.kind === 'session') {
      const heard = from.events.get(output.session) ?? []
      heard.push(output.event)
      from.events.set(output.session, heard)
    } else if (output.kind === 'observed') {
      from.facts.push({ at: this.now, fact: output.fact })
    }
  }

  later(delayMs: number, run: () => void): void {
    this.#events.push({ at: this.now + delayMs, run })
    this.#events.sort((a, b) => a.at - b.at)
  }
}
