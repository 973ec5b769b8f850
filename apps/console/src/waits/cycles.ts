/** Finds deadlocks: wait cycles of tasks, owners and other parties (`circles` in the API and in JSON). */
import type { LockReport, SessionReport } from '@holdfast/client'
import { isStandby } from '@holdfast/lock-engine/internal'
import { cyclesOf, stuckAmong } from './graphs.ts'
import { keyOfSession } from './keys.ts'
import { Parties, type Party } from './parties.ts'
import { partOf, rowKeyOf } from './semaphores.ts'
import { isMoving } from './summary.ts'
import type { Step, Wait } from './waits.ts'

/** A wait cycle: each step's blocker waits for the next step, and the last one's for the first. */
export type Circle = readonly Step[]

/**
 * How long every wait in a cycle must have lasted for it to be reported, in ms. A list is no snapshot, so it can
 * show a young cycle that never existed.
 */
export const CIRCLE_MS = 1_000

/** A wait leads to its holders, these to each holder, a holder to its parties, and a party to its waits. */
type Vertex = Wait | Wait['holders'] | LockReport | Party

/** True for a wait cycle within one program. */
export function isOwn(circle: Circle): boolean {
  return (
    new Set(circle.flatMap(({ call, blocker }) => [call, blocker]).map(keyOfSession)).size === 1
  )
}

/** The wait-for graph. */
export class WaitGraph {
  readonly #waits: ReadonlyMap<LockReport, Wait>
  readonly #parties: Parties
  readonly #stuck: ReadonlySet<Vertex>
  /** The calls of each row, longest first. */
  #queues: ReadonlyMap<string, readonly LockReport[]> | undefined

  constructor(waits: readonly Wait[], sessions: readonly SessionReport[]) {
    this.#waits = new Map(waits.map((wait) => [wait.call, wait]))
    this.#parties = new Parties([...this.#waits.keys()], sessions)
    // Any holder of a slot can serve the callers of a semaphore.
    const slots = new Set<Vertex>(
      waits.filter(({ call }) => partOf(call)).map((one) => one.holders),
    )
    this.#stuck = stuckAmong<Vertex>(
      waits,
      (one) => this.#next(one),
      (one) => slots.has(one),
    )
  }

  /** Wait cycles that share no call and no holder. */
  circles(): readonly Circle[] {
    const next = (vertex: Vertex) => this.#next(vertex).filter((one) => this.#stuck.has(one))
    const starts = [...this.#waits.values()].filter((wait) => this.isStuck(wait))
    return [...cyclesOf<Vertex>(starts, next)].map((cycle) =>
      cycle.flatMap((wait, at) => {
        if (!('call' in wait)) return []
        return {
          call: wait.call,
          blocker: wait.behind ?? (cycle[(at + 2) % cycle.length] as LockReport),
        }
      }),
    )
  }

  /** True for a wait in a cycle, or behind one. */
  isStuck(wait: Wait): boolean {
    return this.#stuck.has(wait)
  }

  /** `undefined` for a lock that does not wait. */
  waitOf(call: LockReport): Wait | undefined {
    return this.#waits.get(call)
  }

  /** The waits that are known to keep the holder from unlocking. */
  waitsOf(holder: LockReport): readonly Wait[] {
    return this.#waitsFor(this.#parties.of(holder).flatMap(({ calls }) => calls))
  }

  /** As `waitsOf`. Without any, the other waits of its program: the task of a plain `acquire` is not known. */
  leadsOf(holder: LockReport): readonly Wait[] {
    const known = this.waitsOf(holder)
    if (known.length > 0 || isStandby(holder)) return known
    this.#queues ??= Map.groupBy(this.#waits.keys(), rowKeyOf)
    if (isMoving(holder, this.#queues.get(rowKeyOf(holder))?.[0])) return []
    const mayBeOwn = (call: LockReport): boolean =>
      !isStandby(call) &&
      !call.taskHolds?.length &&
      !(call.owner && holder.owner) &&
      !(partOf(holder) && rowKeyOf(call) === rowKeyOf(holder))
    return this.#waitsFor(this.#parties.callsBeside(holder).filter(mayBeOwn))
  }

  /** The holder of a slot that has itself waited longest, or else the first. Any of them could serve a caller. */
  slowestOf(holders: readonly LockReport[]): LockReport | undefined {
    const waitedMs = (holder: LockReport): number =>
      this.leadsOf(holder).reduce((most, { call }) => Math.max(most, call.forMs), 0)
    const all = holders.map((holder) => ({ holder, ms: waitedMs(holder) }))
    return all.sort((a, b) => b.ms - a.ms)[0]?.holder
  }

  #waitsFor(calls: readonly LockReport[]): readonly Wait[] {
    return calls.flatMap((call) => this.#waits.get(call) ?? [])
  }

  #next(vertex: Vertex): readonly Vertex[] {
    if ('length' in vertex) return vertex
    if ('calls' in vertex) return this.#waitsFor(vertex.calls)
    if ('resource' in vertex) return this.#parties.of(vertex)
    const { call, holders, behind } = vertex
    if (behind !== undefined) return this.#waitsFor([behind])
    const hasFreeSlot = holders.length < (partOf(call)?.slots ?? 0)
    return hasFreeSlot ? [] : [holders]
  }
}
