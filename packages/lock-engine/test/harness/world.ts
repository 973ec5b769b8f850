/**
 * The test world: a cluster with its views, sessions and locks. The world throws when a call ends twice, or when a
 * closed session gets an event. Tables of calls and scripts add only their own way to name things.
 */
import type { NodeId } from '@holdfast/primitives'
import type { EngineLockReport } from '../../src/internal.ts'
import type {
  EngineCall,
  EngineEvent,
  GrantTerms,
  LockMode,
  LockReport,
  Outcome,
} from '../../src/model/messages.ts'
import { Cluster, type ClusterOptions, type Process } from './cluster.ts'
import { Referee } from './referee.ts'
import { checkStep } from './tables.ts'
import { type Candidate, type View, ViewChain } from './view-chain.ts'

export type Completion = Extract<EngineEvent, { kind: 'completion' }>

export type Answer = Extract<
  EngineEvent,
  { kind: 'report' | 'purged' | 'space' | 'refused' | 'continued' }
>

type Query = Extract<EngineCall, { kind: 'query' }>

type Unnumbered<Call> = Call extends unknown
  ? Omit<Call, 'call'> & { readonly call?: number }
  : never
/** A call that may leave its number to the session. */
export type Words = Unnumbered<EngineCall>

export interface RequestOptions extends Partial<GrantTerms> {
  readonly useValue?: boolean
  readonly notify?: boolean
  readonly space?: string
  readonly parent?: Held
  readonly owner?: string
  /** Default: true for a lock without an owner. */
  readonly alone?: boolean
  readonly keep?: boolean
}

export interface ConvertOptions extends Partial<GrantTerms> {
  readonly queueFair?: boolean
  readonly demote?: boolean
  readonly useValue?: boolean
  readonly value?: Uint8Array
}

export interface UnlockOptions {
  readonly orphan?: boolean
  readonly value?: Uint8Array
  readonly invalidate?: boolean
}

/** A lock as its owner knows it. */
export interface Held {
  readonly session: Session
  readonly number: number
  readonly completions: Completion[]
  readonly blocking: LockMode[]
}

export interface Session {
  readonly number: number
  readonly process: Process
  readonly completions: Map<number, Completion>
  /** Of calls that name no lock. */
  readonly answers: Map<number, Answer>
  readonly locks: Map<number, Held>
  /** All events, oldest first. */
  readonly events: EngineEvent[]
  calls: number
  closed: boolean
}

export interface WorldOptions extends ClusterOptions {
  readonly nodes?: number
  /** False: no view is installed at first. */
  readonly start?: boolean
  /** When the cluster was founded, as in the views. Default 0. */
  readonly founded?: number
  /** A `Referee` checks every event, and all locks whenever the world has settled. */
  readonly isRefereed?: boolean
  /** After each step of an engine, the world checks its tables and that no two locks conflict. */
  readonly checksEachStep?: boolean
}

export class World {
  readonly cluster: Cluster
  readonly chain: ViewChain
  readonly sessions: Session[] = []
  readonly #current = new Map<NodeId, Process>()
  readonly #sessionsAt = new Map<Process, Map<number, Session>>()
  readonly #referee: Referee | undefined

  constructor({ nodes = 1, start = true, founded, isRefereed, ...options }: WorldOptions = {}) {
    this.chain = new ViewChain(founded)
    this.#referee = isRefereed ? new Referee() : undefined
    this.cluster = new Cluster({
      ...options,
      onStep: (process) => {
        if (options.checksEachStep) checkStep(process, this.running)
        options.onStep?.(process)
      },
      onEvent: (process, session, event) => {
        this.#collect(process, session, event)
        options.onEvent?.(process, session, event)
      },
    })
    for (let id = 1; id <= nodes; id += 1) this.boot(id)
    if (start) this.changeView()
  }

  /** The latest start of the node. */
  node(id: NodeId): Process {
    const process = this.#current.get(id)
    if (process === undefined) throw new Error(`there is no node ${id}`)
    return process
  }

  /** Another start of the node; it is in the next view that is proposed. */
  boot(id: NodeId): Process {
    const process = this.cluster.boot(id)
    this.#current.set(id, process)
    this.#sessionsAt.set(process, new Map())
    return process
  }

  /** Stops the node, so that the next view lacks it. Its messages in flight still arrive, unless it is `mute`. */
  halt(id: NodeId, { mute = false }: { readonly mute?: boolean } = {}): void {
    if (mute) this.cluster.cut(this.node(id))
    this.cluster.halt(this.node(id))
  }

  /** The node dies, and the view without it becomes active. */
  kill(id: NodeId): void {
    this.halt(id)
    this.changeView()
  }

  /** The latest start of each node that has not halted. */
  get running(): readonly Process[] {
    return [...this.#current.values()].filter(({ state }) => state !== 'halted')
  }

  propose(options: ViewOptions = {}): View {
    const { members = this.running.map(({ id }) => id), without = [], leaving = [] } = options
    const { weights = {}, notes = [], knowsLastActive = true } = options
    const candidateOf = (id: NodeId): Candidate => {
      const { serial } = this.node(id)
      return { id, serial, leaving: leaving.includes(id), weight: weights[id] ?? 1 }
    }
    const candidates = members.filter((id) => !without.includes(id)).map(candidateOf)
    const view = this.chain.next(candidates, knowsLastActive, notes)
    return options.evicted === undefined ? view : { ...view, evicted: options.evicted }
  }

  /** The next view, installed and active everywhere, with all that follows from it. */
  changeView(options: ViewOptions = {}): View {
    const view = this.propose(options)
    this.installAll(view)
    this.activateAll(view)
    this.settle()
    return view
  }

  /** As `changeView`, but all messages arrive before the view becomes active. */
  changeViewSlowly(options: ViewOptions = {}): View {
    const view = this.propose(options)
    this.installAll(view)
    this.cluster.settle()
    this.activateAll(view)
    this.cluster.settle()
    return view
  }

  installAll(view: View): void {
    for (const { serial } of view.members) this.cluster.install(this.#start(serial), view)
  }

  activateAll(view: View): void {
    for (const { serial } of view.members) this.cluster.activate(this.#start(serial))
  }

  settle(): void {
    this.cluster.settle()
    this.#referee?.check(this.cluster.processes)
  }

  pass(ms: number): void {
    this.cluster.pass(ms)
    this.#referee?.check(this.cluster.processes)
  }

  /** Opens a session. By default no two sessions have the same number, whatever their nodes. */
  session(node: NodeId, number: number = this.sessions.length + 1): Session {
    const session: Session = {
      number,
      process: this.node(node),
      completions: new Map(),
      answers: new Map(),
      locks: new Map(),

      events: [],
      calls: 0,
      closed: false,
    }
    this.sessions.push(session)
    const { process } = session
    this.#sessionsAt.get(process)?.set(number, session)
    this.cluster.give(process, { kind: 'session-opened', session: number, label: `s${number}` })
    return session
  }

  close(session: Session): void {
    session.closed = true
    this.cluster.give(session.process, { kind: 'session-closed', session: session.number })
  }

  /** A lock with the next number of the session, before its first call. */
  newLock(session: Session): Held {
    const held: Held = { session, number: session.locks.size + 1, completions: [], blocking: [] }
    session.locks.set(held.number, held)
    return held
  }

  request(session: Session, name: string, mode: LockMode, options: RequestOptions = {}): Held {
    const { noQueue = false, useValue = false, notify = false, space = 'test' } = options
    const { parent, owner, alone = true, ...others } = options
    const held = this.newLock(session)
    const { number } = held
    const resource = { space, name }
    const party = alone ? { alone } : {}
    const whose = owner === undefined ? party : { owner }
    const below = parent === undefined ? {} : { parent: parent.number }
    const asked = { lock: number, resource, mode, noQueue, useValue, notify, ...whose, ...below }
    this.call(session, { kind: 'request', ...others, ...asked })
    return held
  }

  adopt(session: Session, name: string, mode: LockMode, terms: { persistent?: true } = {}): Held {
    const held = this.newLock(session)
    const asked = { lock: held.number, resource: { space: 'test', name }, mode }
    this.call(session, { kind: 'adopt', ...asked, useValue: false, notify: false, ...terms })
    return held
  }

  /** Requests a lock and delivers everything. The lock must be granted. */
  hold(session: Session, name: string, mode: LockMode, options: RequestOptions = {}): Held {
    const held = this.request(session, name, mode, options)
    this.settle()
    if (lastOutcome(held) !== 'granted') throw new Error(`${mode} on ${name} is not granted`)
    return held
  }

  /** Finds the master that a session reaches: the session requests NL, and unlocks it again. */
  masterFor(session: Session, name: string): NodeId | undefined {
    const held = this.request(session, name, 'NL')
    this.cluster.settle()
    const isAsked = ({ holder, granted }: EngineLockReport): boolean =>
      holder === session.process.id && granted === 'NL'
    const master = this.running.find(({ engine }) => engine.locks(1_000).some(isAsked))
    this.unlock(held)
    this.cluster.settle()
    return master?.id
  }

  /** Checks the tables of every process that is up. */
  checkInvariants(): void {
    for (const { engine, state } of this.cluster.processes) {
      if (state === 'up') engine.checkInvariants()
    }
  }

  convert(held: Held, mode: LockMode, options: ConvertOptions = {}): void {
    const { noQueue = false, queueFair = false, useValue = false } = options
    const { session, number: lock } = held
    const asked = { ...options, lock, mode, noQueue, queueFair, useValue }
    this.call(session, { kind: 'convert', ...asked })
  }

  unlock(held: Held, options: UnlockOptions = {}): void {
    const { session, number: lock } = held
    this.call(session, { kind: 'unlock', lock, ...options })
  }

  cancel(held: Held): void {
    const { session, number: lock } = held
    this.call(session, { kind: 'cancel', lock })
  }

  /** Makes a query over the cluster; returns the number of the call. */
  query(
    session: Session,
    query: Partial<Pick<Query, 'scope' | 'filter' | 'after' | 'limit'>> = {},
  ): number {
    return this.call(session, { kind: 'query', scope: 'cluster', ...query })
  }

  /** The answer to a query, with all that is under way delivered before. */
  ask(
    session: Session,
    query: Pick<Query, 'filter' | 'after' | 'limit'> = {},
  ): readonly LockReport[] {
    const call = this.query(session, query)
    this.settle()
    const answer = session.answers.get(call)
    if (answer?.kind !== 'report') throw new Error(`no report: ${JSON.stringify(answer)}`)
    return answer.locks ?? []
  }

  /** Makes a call and returns its number. Nothing is delivered yet. */
  call(session: Session, words: Words): number {
    const call = { ...words, call: words.call ?? session.calls + 1 } as EngineCall
    session.calls = Math.max(session.calls, call.call)
    this.#referee?.onCall(session, call)
    this.cluster.call(session.process, session.number, call)
    return call.call
  }

  #start(serial: number): Process {
    return this.cluster.processes[serial - 1] as Process
  }

  #collect(process: Process, number: number, event: EngineEvent): void {
    const session = this.#sessionsAt.get(process)?.get(number)
    if (session === undefined || session.closed) {
      throw new Error(`an event for session ${number}, which is not open on node ${process.id}`)
    }
    this.#referee?.onEvent(session, event)
    session.events.push(event)
    if (event.kind === 'completion') {
      if (session.completions.has(event.call)) throw new Error(`call ${event.call} ended twice`)
      if (event.call > session.calls) throw new Error(`call ${event.call} ended before it was made`)
      session.completions.set(event.call, event)
      session.locks.get(event.lock)?.completions.push(event)
    } else if (event.kind === 'blocking') session.locks.get(event.lock)?.blocking.push(event.mode)
    else if ('call' in event && event.kind !== 'queued') {
      if (session.answers.has(event.call)) throw new Error(`call ${event.call} was answered twice`)
      session.answers.set(event.call, event)
    }
  }
}

export interface ViewOptions {
  /** Default: all nodes that run. */
  readonly members?: readonly NodeId[]
  readonly leaving?: readonly NodeId[]
  /** Nodes that live and are not taken into the view. */
  readonly without?: readonly NodeId[]
  /** Leaving members that have died before their leave message. */
  readonly evicted?: readonly NodeId[]
  /** The weights that are not 1. */
  readonly weights?: Readonly<Record<NodeId, number>>
  readonly notes?: readonly string[]
  /** Whether the proposer knew that the view before was active. Default: yes. */
  readonly knowsLastActive?: boolean
}

/** The outcomes of a lock's calls so far, oldest first, with the mode held after each. */
export function outcomes(held: Held): readonly string[] {
  return held.completions.map(({ outcome, mode }) =>
    mode === undefined ? outcome : `${outcome} ${mode}`,
  )
}

export function lastOutcome(held: Held): Outcome | undefined {
  return held.completions.at(-1)?.outcome
}

export function bytesOf(text: string): Uint8Array {
  return new TextEncoder().encode(text)
}

export function textOf(bytes: Uint8Array | undefined): string | undefined {
  return bytes === undefined ? undefined : new TextDecoder().decode(bytes)
}
