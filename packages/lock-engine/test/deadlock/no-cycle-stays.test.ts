// @module-tag slow
/**
 * `docs/deadlock.md`, "Why every cycle that lasts is broken", says that new edges are enough to
 * begin a search. Here random calls run on real tables, until nothing more happens. Then the test
 * looks at every lock of all nodes, and must find no cycle.
 */

import { createRandom } from '@holdfast/primitives'
import type { Random } from '@holdfast/primitives/internal'
import { expect, test } from 'vitest'
import type { EngineLockReport } from '../../src/internal.ts'
import type { EngineCall, LockMode } from '../../src/model/messages.ts'
import { mayShare } from '../harness/specification.ts'
import { type Session, World } from '../harness/world.ts'

type Request = Extract<EngineCall, { readonly kind: 'request' }>
type Convert = Extract<EngineCall, { readonly kind: 'convert' }>

/** Facts about a lock that the tables do not report. */
interface Known {
  readonly session: Session
  readonly number: number
  readonly party: string
  readonly isHidden: boolean
  readonly isSeen: boolean
  readonly anyOrder: boolean
}

class Run {
  readonly world: World
  readonly #random: Random
  readonly #sessions: readonly Session[]
  readonly #locks = new Map<string, Known>()
  #calls = 0
  deadlocks = 0

  constructor(seed: string) {
    this.#random = createRandom(seed)
    const nodes = 1 + this.#random.below(3)
    this.world = new World({
      nodes,
      seed,
      onEvent: (_process, _session, event) => {
        if (event.kind === 'completion' && event.outcome === 'deadlock') this.deadlocks += 1
      },
    })
    this.#sessions = Array.from({ length: 5 }, (_, at) => this.world.session(1 + (at % nodes)))
  }

  play(): void {
    for (let step = 0; step < 80; step += 1) {
      const [draw, known] = [this.#random.below(10), [...this.#locks.values()]]
      if (draw < 5 && known.length < 30) this.#request()
      else if (known.length === 0) continue
      else if (draw < 8) this.#convert(this.#random.pick(known))
      else this.#giveUp(this.#random.pick(known), draw === 8 ? 'cancel' : 'unlock')
      this.world.cluster.pass(this.#random.below(this.#random.chance(1, 8) ? 1_500 : 60))
    }
    this.world.cluster.pass(6_000)
  }

  #flags(): { readonly atHead?: true; readonly anyOrder?: true; readonly noDeadlockWait?: true } {
    const draw = this.#random.below(12)
    if (draw < 2) return { atHead: true }
    if (draw < 4) return { anyOrder: true }
    return draw === 4 ? { noDeadlockWait: true } : {}
  }

  #mode(): LockMode {
    return this.#random.pick(['NL', 'CR', 'CW', 'PR', 'PW', 'EX', 'EX'])
  }

  #request(): void {
    const session = this.#random.pick(this.#sessions)
    this.#calls += 1
    const number = this.#calls
    const whose = this.#random.pick([{}, {}, { alone: true }, { owner: 'T' }, { owner: 'U' }])
    const flags = this.#flags()
    const isHidden = this.#random.chance(1, 12)
    const resource = { space: 'test', name: this.#random.pick(['x', 'y', 'z']) }
    const plain = { noQueue: false, useValue: false, notify: false, mode: this.#mode() }
    const hidden = isHidden ? { noDeadlockBlock: true } : {}
    const call = { ...plain, ...whose, ...flags, ...hidden, resource }
    const party = 'owner' in whose ? `=${whose.owner}` : `${session.number}`
    this.#locks.set(`${session.number}/${number}`, {
      session,
      number,
      party: 'alone' in whose ? `${party}/${number}` : party,
      isHidden,
      isSeen: flags.noDeadlockWait !== true,
      anyOrder: flags.anyOrder === true,
    })
    this.#call(session, { kind: 'request', lock: number, ...call } as Omit<Request, 'call'>)
  }

  #convert(known: Known): void {
    const { session, number: lock } = known
    const isQueued = this.#reports().some(
      (report) => report.lock === lock && report.queue !== 'granted',
    )
    if (isQueued) return
    const flags = this.#flags()
    const [isSeen, anyOrder] = [flags.noDeadlockWait !== true, flags.anyOrder === true]
    this.#locks.set(`${session.number}/${lock}`, { ...known, isSeen, anyOrder })
    const plain = { mode: this.#mode(), noQueue: false, useValue: false, queueFair: false }
    this.#call(session, { kind: 'convert', lock, ...plain, ...flags } as Omit<Convert, 'call'>)
  }

  #giveUp({ session, number: lock }: Known, kind: 'cancel' | 'unlock'): void {
    if (kind === 'unlock') this.#locks.delete(`${session.number}/${lock}`)
    this.#call(session, { kind, lock })
  }

  #call(session: Session, call: object): void {
    this.world.call(session, call as never)
  }

  #reports(): readonly EngineLockReport[] {
    return this.world.cluster.processes.flatMap(({ engine }) => engine.locks(1_000))
  }

  /** Looks at everything for a party that is on a cycle. */
  stuck(): string | undefined {
    const edges = new Map<string, Set<string>>()
    for (const queue of Map.groupBy(this.#reports(), ({ resource }) => resource.name).values()) {
      queue.forEach((wait, place) => {
        const waiter = this.#knownOf(wait)
        if (wait.queue === 'granted' || !waiter.isSeen) return
        const to = edges.get(waiter.party) ?? new Set()
        edges.set(waiter.party, to)
        queue.forEach((other, at) => {
          const { party, isHidden } = this.#knownOf(other)
          const comesFirst = !waiter.anyOrder && at < place && isAhead(other, wait)
          if (isHidden || party === waiter.party || other === wait) return
          if (comesFirst || holdsInTheWay(other, wait)) to.add(party)
        })
      })
    }
    return [...edges.keys()].find((party) => {
      const seen = new Set(edges.get(party))
      for (const next of seen) for (const further of edges.get(next) ?? []) seen.add(further)
      return seen.has(party)
    })
  }

  #knownOf({ session, lock }: EngineLockReport): Known {
    return this.#locks.get(`${session}/${lock}`) as Known
  }
}

function isAhead(other: EngineLockReport, wait: EngineLockReport): boolean {
  return other.queue !== 'granted' && (wait.queue === 'waiting' || other.queue === 'converting')
}

function holdsInTheWay(other: EngineLockReport, wait: EngineLockReport): boolean {
  const isSameOwner = other.owner !== undefined && other.owner === wait.owner
  return !isSameOwner && !mayShare(other.granted ?? 'NL', wait.wanted ?? 'NL')
}

test('no cycle stays hidden', () => {
  let deadlocks = 0
  for (let seed = 0; seed < 150; seed += 1) {
    const run = new Run(`edges-${seed}`)
    run.play()
    expect(run.stuck(), `seed ${seed}`).toBeUndefined()
    deadlocks += run.deadlocks
  }
  expect(deadlocks).toBeGreaterThan(200)
})
