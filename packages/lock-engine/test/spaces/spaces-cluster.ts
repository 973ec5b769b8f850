/** Several nodes whose sessions open and leave lockspaces: a session has the number of its node. */
import type { NodeId } from '@holdfast/primitives'
import type { EngineCall, EngineEvent, LockCall, SpaceAttributes } from '../../src/messages.ts'
import type { Cluster, Process } from '../harness/cluster.ts'
import type { View } from '../harness/view-chain.ts'
import { type Session, World } from '../harness/world.ts'

type OpenCall = Extract<EngineCall, { readonly kind: 'open-space' }>
type LeaveCall = Extract<EngineCall, { readonly kind: 'leave-space' }>
type Request = Extract<LockCall, { readonly kind: 'request' }>
type Convert = Extract<LockCall, { readonly kind: 'convert' }>
type LockMode = Request['mode']

/** How an open or a leave was answered. */
export interface Answer {
  readonly said: string
  readonly attributes?: SpaceAttributes
}

export class SpacesCluster {
  readonly heard: { readonly node: NodeId; readonly event: EngineEvent }[] = []
  readonly #world: World
  readonly #leaving: NodeId[] = []
  #calls = 0

  constructor(
    nodes: number,
    seed: number | string = 1,
    onEvent: (node: NodeId, event: EngineEvent) => void = () => undefined,
  ) {
    this.#world = new World({
      nodes,
      seed,
      onEvent: ({ id: node }, _session, event) => {
        this.heard.push({ node, event })
        onEvent(node, event)
      },
    })
    for (let node = 1; node <= nodes; node += 1) this.#world.session(node)
  }

  get cluster(): Cluster {
    return this.#world.cluster
  }

  /** The number that the next call will have: it may be answered at once. */
  get nextCall(): number {
    return this.#calls + 1
  }

  // --- calls: each returns its number, and nothing is delivered yet ------------------------------

  open(id: NodeId, options: Partial<OpenCall> = {}): number {
    return this.call(id, (call) => ({ kind: 'open-space', call, space: 's', ...options }))
  }

  leave(id: NodeId, force: LeaveCall['force'] = 'unused'): number {
    return this.call(id, (call) => ({ kind: 'leave-space', call, space: 's', force }))
  }

  request(id: NodeId, lock: number, mode: LockMode, options: Partial<Request> = {}): number {
    const resource = { space: 's', name: 'n' }
    const how = { resource, noQueue: false, useValue: true, notify: false, ...options }
    return this.call(id, (call) => ({ kind: 'request', call, lock, mode, ...how }))
  }

  convert(id: NodeId, lock: number, mode: LockMode, options: Partial<Convert> = {}): number {
    const how = { noQueue: false, queueFair: false, useValue: false, ...options }
    return this.call(id, (call) => ({ kind: 'convert', call, lock, mode, ...how }))
  }

  call(id: NodeId, toCall: (call: number) => EngineCall): number {
    this.#calls += 1
    this.#world.call(this.#session(id), toCall(this.#calls))
    return this.#calls
  }

  endSession(id: NodeId): void {
    this.#world.close(this.#session(id))
  }

  #session(id: NodeId): Session {
    return this.#world.sessions[id - 1] as Session
  }

  // --- nodes and views ----------------------------------------------------------------------------

  /** Stops a node. What it has sent arrives, all of it or nothing. */
  die(id: NodeId, { mute = false }: { readonly mute?: boolean } = {}): void {
    if (mute) this.cluster.cut(this.#world.node(id))
    this.#world.halt(id)
  }

  nextView(knowsLastActive = true): View {
    return this.#world.propose({ leaving: this.#leaving, knowsLastActive })
  }

  install(view: View): void {
    this.#world.installAll(view)
  }

  /** From the next view on it hands over. */
  handOver(id: NodeId): void {
    this.#leaving.push(id)
  }

  /** The whole change to a view of those that live. */
  change(evicted: readonly NodeId[] = []): void {
    const view = { ...this.nextView(), evicted }
    this.install(view)
    this.#world.activateAll(view)
    this.#world.settle()
  }

  // --- what came of it ----------------------------------------------------------------------------

  answer(call: number): Answer | undefined {
    const answers = this.heard.flatMap(({ event }) =>
      'call' in event && event.call === call ? [event] : [],
    )
    if (answers.length > 1) throw new Error(`call ${call} was answered ${answers.length} times`)
    const [event] = answers
    if (event?.kind === 'refused') return { said: event.reason }
    if (event?.kind !== 'space') return undefined
    const { outcome: said, attributes } = event
    return attributes === undefined ? { said } : { said, attributes }
  }

  /** `opened`, `left`, or the reason of a refusal. */
  said(call: number): string | undefined {
    return this.answer(call)?.said
  }

  completion(call: number): Extract<EngineEvent, { readonly kind: 'completion' }> | undefined {
    const found = this.heard.find(({ event }) => event.kind === 'completion' && event.call === call)
    return found?.event.kind === 'completion' ? found.event : undefined
  }

  outcome(call: number): string | undefined {
    return this.completion(call)?.outcome
  }

  /** The `recovery` events: `1: stopped 2, lost 3`. */
  recoveries(): readonly string[] {
    return this.heard.flatMap(({ node, event }) => {
      if (event.kind !== 'recovery') return []
      return [`${node}: ${event.phase} ${event.epoch}, lost ${event.lost}`]
    })
  }

  get #up(): readonly Process[] {
    return this.cluster.processes.filter(({ state }) => state === 'up')
  }

  /** No living node holds or masters anything. */
  get isIdle(): boolean {
    return this.#up.every(({ engine }) => engine.idle)
  }

  get living(): readonly NodeId[] {
    return this.#up.map(({ id }) => id)
  }

  /** Locks of lockspaces, as their masters know them: `1: 2 PR`. */
  internalLocks(): readonly string[] {
    return this.#up.flatMap(({ id, engine }) =>
      engine
        .locks(1_000)
        .filter(({ session }) => session === '0')
        .map(({ holder, granted, wanted }) => `${id}: ${holder} ${granted ?? wanted}`),
    )
  }

  /** Kinds of the lock messages under way between two nodes, oldest first. */
  underWay(from: NodeId, to: NodeId): readonly string[] {
    return this.cluster.underWay(from, to).map((message) => (message as { kind: string }).kind)
  }

  masterOf(name: string): NodeId | undefined {
    const masters = this.#up.filter(({ engine }) =>
      engine.locks(1_000).some(({ resource }) => resource.space === '' && resource.name === name),
    )
    return masters[0]?.id
  }
}
