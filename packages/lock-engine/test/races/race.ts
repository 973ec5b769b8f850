/**
 * A race for one name in the test world. Each node has one session, and the test decides every step: which links are
 * slow, who installs which view, who dies when. After each step of an engine the race throws if two nodes hold
 * conflicting modes.
 */
import type { NodeId } from '@holdfast/primitives'
import { isCompatible, type LockCall, type LockMode } from '../../src/index.ts'
import type { LockRange } from '../../src/messages.ts'
import { overlaps } from '../../src/ranges/range.ts'
import { noteOf } from '../../src/remastering/move.ts'
import { keyOf } from '../../src/resource-key.ts'
import { allBut, type Cluster, type Link, type Process } from '../harness/cluster.ts'
import { type Indexing, namesIndexed } from '../harness/directory-node.ts'
import type { View } from '../harness/view-chain.ts'
import {
  bytesOf,
  type Completion,
  type Session,
  textOf,
  type ViewOptions,
  type Words,
  World,
  type WorldOptions,
} from '../harness/world.ts'

type Request = Extract<LockCall, { readonly kind: 'request' }>
type Adopt = Extract<LockCall, { readonly kind: 'adopt' }>
type Convert = Extract<LockCall, { readonly kind: 'convert' }>

interface HeldLock {
  readonly node: NodeId
  readonly granted: LockMode
  readonly range: LockRange | undefined
}

export interface RaceOptions extends Pick<WorldOptions, 'limits' | 'founded'> {
  /** Members of the first view, which is active and open when the test begins. */
  readonly nodes: readonly NodeId[]
  /** Started as well, but in no view yet. */
  readonly later?: readonly NodeId[]
  readonly name: string
}

export interface RaceView extends ViewOptions {
  /** Moves of the name that the view brings: from, to. */
  readonly moves?: readonly (readonly [NodeId, NodeId])[]
}

/** Text to write with a call that gives the value block up. */
interface Writes {
  readonly writes?: string
}

const space = 's'

/** A name that each given set of members has indexed by the given node. */
export function nameIndexedBy(...views: readonly Indexing[]): string {
  return namesIndexed(space, views, 0).next().value
}

export class Race {
  readonly cluster: Cluster
  /** The notices to sessions whose locks block others. */
  readonly blocked: { readonly node: NodeId; readonly lock: number; readonly mode: LockMode }[] = []
  /** The proposals of the engines for the next view, and their reports. */
  readonly proposed: (readonly string[])[] = []
  readonly facts: unknown[] = []
  readonly #name: string
  readonly #world: World
  readonly #sessions = new Map<NodeId, Session>()
  #calls = 0

  constructor({ nodes, later = [], name, ...options }: RaceOptions) {
    this.#name = name
    this.#world = new World({
      ...options,
      nodes: 0,
      start: false,
      onEvent: ({ id: node }, _session, event) => {
        if (event.kind === 'blocking')
          this.blocked.push({ node, lock: event.lock, mode: event.mode })
      },
      onPropose: (_, notes) => this.proposed.push(notes),
      onFact: (_, fact) => this.facts.push(fact),
      onStep: ({ engine }) => {
        engine.checkInvariants()
        this.#checkHolders()
      },
    })
    this.cluster = this.#world.cluster
    for (const id of [...nodes, ...later]) this.#world.boot(id)
    this.change({ members: nodes })
    for (const id of [...nodes, ...later]) this.#open(id, 1)
  }

  node(id: NodeId): Process {
    return this.#world.node(id)
  }

  // --- calls: each returns its number, and nothing is delivered yet ------------------------------

  request(id: NodeId, lock: number, mode: LockMode, options: Partial<Request> = {}): number {
    const resource = { space, name: this.#name }
    const defaults = { noQueue: false, useValue: false, notify: false }
    const asked = { lock, resource, mode, ...defaults, ...options }
    return this.call(id, { kind: 'request', alone: true, ...asked })
  }

  adopt(id: NodeId, lock: number, mode: LockMode, options: Partial<Adopt> = {}): number {
    const resource = { space, name: this.#name }
    const defaults = { useValue: false, notify: false }
    const asked = { lock, resource, mode, ...defaults, ...options }
    return this.call(id, { kind: 'adopt', ...asked })
  }

  convert(
    id: NodeId,
    lock: number,
    mode: LockMode,
    { writes, ...options }: Partial<Convert> & Writes = {},
  ): number {
    const defaults = { noQueue: false, queueFair: false, useValue: false }
    const value = writes === undefined ? {} : { useValue: true, value: bytesOf(writes) }
    return this.call(id, { kind: 'convert', lock, mode, ...defaults, ...value, ...options })
  }

  unlock(id: NodeId, lock: number, { writes }: Writes = {}): number {
    const value = writes === undefined ? {} : { value: bytesOf(writes) }
    return this.call(id, { kind: 'unlock', lock, ...value })
  }

  /** Unlocks, and marks the value not valid. */
  spoil(id: NodeId, lock: number): number {
    return this.call(id, { kind: 'unlock', lock, invalidate: true })
  }

  cancel(id: NodeId, lock: number): number {
    return this.call(id, { kind: 'cancel', lock })
  }

  /** Calls have numbers of the whole race, so that a number is enough to ask for the outcome. */
  call(id: NodeId, words: Words): number {
    this.#calls += 1
    return this.#world.call(this.#sessionOf(id), { call: this.#calls, ...words })
  }

  /** Ends the session of the node, and opens another one in its place. */
  close(id: NodeId): void {
    const session = this.#sessionOf(id)
    this.#world.close(session)
    this.#open(id, session.number + 1)
  }

  /** Sessions of different nodes have equal numbers on purpose: the engine must tell them apart. */
  #open(id: NodeId, number: number): void {
    this.#sessions.set(id, this.#world.session(id, number))
  }

  #sessionOf(id: NodeId): Session {
    return this.#sessions.get(id) as Session
  }

  // --- calls without a race: each delivers everything ---------------------------------------------

  /** Requests a lock, which must be granted. The first node that holds a name becomes its master. */
  hold(id: NodeId, lock: number, mode: LockMode, options: Partial<Request> = {}): void {
    this.#finish(this.request(id, lock, mode, options), 'granted')
  }

  release(id: NodeId, lock: number): void {
    this.#finish(this.unlock(id, lock), 'unlocked')
  }

  /** Holds a persistent lock and ends its session, so that the lock becomes an orphan. */
  leaveOrphan(id: NodeId, lock: number, mode: LockMode): void {
    this.hold(id, lock, mode, { persistent: true })
    this.close(id)
    this.settle()
  }

  /** The value that a new lock gets with its grant. */
  read(id: NodeId, lock: number, mode: LockMode, options: Partial<Request> = {}) {
    const call = this.request(id, lock, mode, { useValue: true, ...options })
    this.#finish(call, 'granted')
    return this.value(call)
  }

  #finish(call: number, outcome: Completion['outcome']): void {
    this.settle()
    const end = this.outcome(call)
    if (end !== outcome) throw new Error(`call ${call} is ${end ?? 'pending'}, not ${outcome}`)
  }

  // --- what happens to messages and nodes --------------------------------------------------------

  /** Delivers everything, except what is on slow links. */
  settle(...slow: readonly Link[]): void {
    this.cluster.settle(allBut(...slow))
  }

  /** Stops the node; what it has sent arrives. */
  die(...ids: readonly NodeId[]): void {
    for (const id of ids) this.#world.halt(id)
  }

  /** Another start of a node that has stopped. */
  restart(id: NodeId): void {
    this.#world.boot(id)
    this.#open(id, this.#sessionOf(id).number)
  }

  /** Stops the node; nothing that is still under way from it arrives. */
  dieMute(id: NodeId): void {
    this.cluster.cut(this.node(id))
    this.#world.halt(id)
  }

  nextView({ moves = [], ...options }: RaceView): View {
    const key = keyOf({ space, name: this.#name })
    const notes = moves.map(([from, to]) => noteOf({ key, from, to }))
    return this.#world.propose({ ...options, notes })
  }

  install(view: View, nodes: readonly NodeId[] = view.members.map(({ id }) => id)): void {
    for (const id of nodes) this.cluster.install(this.node(id), view)
  }

  activate(view: View): void {
    this.#world.activateAll(view)
  }

  /** Plays a whole change of view: all living members install it, it becomes active, and all transfers arrive. */
  change(options: RaceView): void {
    const view = this.nextView(options)
    this.install(view)
    this.settle()
    this.activate(view)
    this.settle()
  }

  // --- what came of it ---------------------------------------------------------------------------

  /** How a call ended, undefined while it has not. */
  completion(call: number): Completion | undefined {
    return this.#world.sessions
      .find(({ completions }) => completions.has(call))
      ?.completions.get(call)
  }

  outcome(call: number): Completion['outcome'] | undefined {
    return this.completion(call)?.outcome
  }

  /** The value that came with a grant: its text, and whether it is valid. */
  value(call: number): { readonly text: string | undefined; readonly valid: boolean } | undefined {
    const value = this.completion(call)?.value
    return value && { text: textOf(value.bytes), valid: value.valid }
  }

  /** The master of the name as each of these nodes finds it: the node asks for NL and unlocks it. */
  masters(...askers: readonly NodeId[]): readonly (NodeId | undefined)[] {
    return askers.map((id) => {
      const lock = 1_000_000 + this.#calls
      this.request(id, lock, 'NL')
      this.settle()
      const master = this.#world.running.find(({ engine }) =>
        engine.locks(1000).some(({ holder, granted }) => holder === id && granted === 'NL'),
      )
      this.unlock(id, lock)
      this.settle()
      return master?.id
    })
  }

  /** The holders of the name, and their modes as they know them: `3 EX`. */
  holders(): readonly string[] {
    return this.#held().map(({ node, granted }) => `${node} ${granted}`)
  }

  /** The holders of parts of the name: `3 EX 0-9`. */
  ranges(): readonly string[] {
    return this.#held().flatMap(({ node, granted, range }) =>
      range === undefined ? [] : [`${node} ${granted} ${range.start}-${range.end}`],
    )
  }

  /** The locks on the name at each master: `2: 3 EX granted`. */
  copies(): readonly string[] {
    return this.#world.running.flatMap(({ id, engine }) =>
      engine
        .locks(100)
        .map(
          ({ holder, granted, wanted, queue }) => `${id}: ${holder} ${granted ?? wanted} ${queue}`,
        ),
    )
  }

  #held(): readonly HeldLock[] {
    return this.#world.running.flatMap(({ id, engine }) =>
      engine.held().flatMap(({ granted, range, resource, unlocking, orphan }) => {
        const isHeld = granted !== undefined && !unlocking && !orphan
        if (!isHeld || resource.path !== undefined) return []
        return [{ node: id, granted, range }]
      }),
    )
  }

  #checkHolders(): void {
    const held = this.#held()
    for (const [place, one] of held.entries()) {
      const other = held
        .slice(place + 1)
        .find(
          ({ granted, range }) => !isCompatible(one.granted, granted) && overlaps(one.range, range),
        )
      if (other === undefined) continue
      throw new Error(`held at once: ${one.node} ${one.granted}, ${other.node} ${other.granted}`)
    }
  }
}
