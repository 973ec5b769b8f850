/**
 * Names the parties of a deadlock in the test world: `2/1` is session 1 of node 2, and node 2 masters `2/x`.
 * Each message of the search takes a few milliseconds.
 */
import { createRandom, type NodeId } from '@holdfast/primitives'
import type { SearchFact } from '../../src/deadlock/deadlock-search.ts'
import type { EngineLockReport, SearchLimits } from '../../src/internal.ts'
import type { LockMode } from '../../src/model/messages.ts'
import { type DeadlockMessage, isDeadlockMessage } from '../../src/protocol/deadlock-messages.ts'
import { mayShare } from '../harness/specification.ts'
import { type Held, type RequestOptions, type Session, World } from '../harness/world.ts'

export interface PartiesOptions {
  readonly nodes: number
  readonly seed?: string
  /** The longest delay of a message of the search, ms. Default 10. */
  readonly delayMax?: number
  readonly search?: Partial<SearchLimits>
  readonly onSend?: (message: DeadlockMessage) => void
  /** Called before a node reads a message of the search. May return another message in its place. */
  readonly onArrival?: (message: DeadlockMessage, from: NodeId, to: NodeId) => unknown
}

/** The session that keeps each resource at its master, with a lock in NL. */
const KEEPER = 9_000

export class Parties {
  readonly world: World
  /** The lock of each call that has lost a deadlock. */
  readonly victims: Held[] = []
  readonly batches: SearchFact[] = []
  /** The messages of the search between nodes. */
  readonly sent: DeadlockMessage[] = []
  readonly #sessions = new Map<string, Session>()
  readonly #resources = new Set<string>()
  readonly #options = new Map<Held, RequestOptions>()

  constructor({ delayMax = 10, search, onSend, onArrival, ...options }: PartiesOptions) {
    const random = createRandom(options.seed ?? 'delays')
    this.world = new World({
      ...options,
      search: { pauseMs: 1, ...search },
      delayOf: (message) => (isDeadlockMessage(message) ? 1 + random.below(delayMax) : 0),
      onSend: (_from, _to, message) => {
        if (!isDeadlockMessage(message)) return
        this.sent.push(message)
        onSend?.(message)
      },
      onDeliver: (from, to, parcel) => {
        const { message } = parcel
        if (isDeadlockMessage(message))
          parcel.message = onArrival?.(message, from.id, to.id) ?? message
      },
      onEvent: ({ id }, session, event) => {
        const isLost = event.kind === 'completion' && event.outcome === 'deadlock'
        if (isLost) this.victims.push(this.#lockOf(id, session, event.lock))
      },
      onFact: (_process, fact) => {
        if ((fact as SearchFact).kind === 'deadlock-search') this.batches.push(fact as SearchFact)
      },
    })
  }

  request(session: string, name: string, mode: LockMode, options: RequestOptions = {}): Held {
    if (!this.#resources.has(name)) {
      this.#resources.add(name)
      const keeper = this.#session(`${Number.parseInt(name, 10)}/${KEEPER}`)
      const kept = this.world.request(keeper, name, 'NL')
      for (this.world.settle(); kept.completions.length === 0;) this.world.pass(1)
    }
    const held = this.world.request(this.#session(session), name, mode, {
      alone: false,
      ...options,
    })
    this.#options.set(held, options)
    this.world.settle()
    return held
  }

  /** The conversion waits in its turn, whatever the request did. */
  convert(held: Held, mode: LockMode): void {
    this.#options.set(held, { ...this.#options.get(held), anyOrder: false })
    this.world.convert(held, mode)
  }

  /**
   * Each session holds a resource and waits for that of the next one, `gapMs` after the one before. Sessions and
   * masters go round the nodes. Returns the requests that wait.
   */
  ring(size: number, { gapMs = 20, priorities = [] as readonly number[] } = {}): Held[] {
    const nodes = this.world.running.length
    const session = (index: number): string => `${1 + (index % nodes)}/${index + 1}`
    const name = (index: number): string => `${1 + ((index * 2) % nodes)}/r${index}`
    for (let index = 0; index < size; index += 1) this.request(session(index), name(index), 'EX')
    return Array.from({ length: size }, (_, index) => {
      this.world.pass(gapMs)
      const priority = priorities[index] ?? 128
      return this.request(session(index), name((index + 1) % size), 'EX', { priority })
    })
  }

  /** Gives a node a message that its sender never sent. */
  forge(from: NodeId, to: NodeId, message: unknown): void {
    const process = this.world.node(to)
    const epoch = process.view?.epoch ?? 0
    this.world.cluster.give(process, { kind: 'received', from, epoch, message })
  }

  count(kind: DeadlockMessage['kind']): number {
    return this.sent.filter((message) => message.kind === kind).length
  }

  /** Looks at the queues of all masters at once. Returns the calls that are on a cycle of parties. */
  onCycles(): ReadonlySet<string> {
    const all = this.world.running.flatMap(({ engine }) => engine.locks(10_000))
    const queues = [...Map.groupBy(all, ({ resource }) => resource.name).values()]
    const waits = queues.flatMap((queue) =>
      queue.filter(({ wanted }) => wanted).map((wait) => this.#edgesOf(wait, queue)),
    )
    const byParty = Map.groupBy(waits, ({ party }) => party)
    const isOnCycle = ({ party, blockers }: (typeof waits)[number]): boolean => {
      const seen = new Set(blockers)
      for (const next of seen) {
        for (const wait of byParty.get(next) ?? []) for (const one of wait.blockers) seen.add(one)
      }
      return seen.has(party)
    }
    return new Set(waits.filter(isOnCycle).map(({ call }) => call))
  }

  /** A party blocks itself only by a granted mode, and an owner never does. */
  #edgesOf(wait: EngineLockReport, queue: readonly EngineLockReport[]) {
    const party = this.partyOf(wait)
    const isInTurn = this.#optionsOf(wait).anyOrder !== true
    const blocks = (other: EngineLockReport, at: number): boolean => {
      const isOwn = this.partyOf(other) === party
      if (other === wait || (isOwn && wait.owner !== undefined)) return false
      if (!mayShare(other.granted ?? 'NL', wait.wanted ?? 'NL')) return true
      return isInTurn && !isOwn && other.wanted !== undefined && at < queue.indexOf(wait)
    }
    const blockers = queue.filter(blocks).map((other) => this.partyOf(other))
    return { call: nameOfCall(wait), party, blockers }
  }

  partyOf(report: EngineLockReport): string {
    const { owner, holder, session, lock } = report
    if (owner !== undefined) return `=${owner}`
    return this.#optionsOf(report).alone ? `${holder}/${session}/${lock}` : `${holder}/${session}`
  }

  #optionsOf({ holder, session, lock }: EngineLockReport): RequestOptions {
    return this.#options.get(this.#lockOf(holder, Number(session), lock)) ?? {}
  }

  #lockOf(node: NodeId, session: number, lock: number): Held {
    return this.#session(`${node}/${session}`).locks.get(lock) as Held
  }

  #session(name: string): Session {
    const [node = 0, number] = name.split('/').map(Number)
    const session = this.#sessions.get(name) ?? this.world.session(node, number)
    this.#sessions.set(name, session)
    return session
  }
}

/** Two calls of one lock differ in the time at which they were queued. */
export function nameOfCall(call: Pick<EngineLockReport, 'holder' | 'session' | 'lock' | 'since'>) {
  return `${call.holder}/${call.session}/${call.lock} since ${call.since}`
}
