/**
 * The scheduler's queues of calls that wait for capacity. A request is only noted here: a lock and its call cost
 * several times as much memory.
 *
 * Invariant (U3): requests begin in the order in which the program made them, also when they are repeated.
 */
import type { Instant } from '@holdfast/primitives'
import { invariant, Queue, type Queued } from '@holdfast/primitives/internal'

/** A call that the driver begins when the scheduler admits it. */
export interface Pending {
  /** For how many calls this one counts in a turn of the event loop. Default 1. */
  readonly weight?: number
  begin(now: Instant): void
  /** No session could be opened. The search goes on for the requests that stay. */
  onNoSession?(error: unknown): void
}

/** A call's place in its lane. */
export interface Noted extends Queued<Noted> {
  readonly call: Pending
  readonly order: number
  lane: Queue<Noted> | undefined
}

/**
 * What a call waits for:
 *
 * - `new`, `repeated`: a session with room. A repeated request has lost its session.
 * - `bound`: only room, because it has its session, as below a parent.
 * - `throttled`: room that no request needs. So a recipe that has begun goes before new ones.
 * - `ending`: only its turn. The call has timed out or aborted, as a whole burst may.
 * - `clusterList`, `list`: one of `LISTS_MAX` slots. Without a quorum only lists over the cluster are stuck.
 */
export type Lane = 'new' | 'repeated' | 'bound' | 'throttled' | 'ending' | ListLane
type ListLane = 'clusterList' | 'list'

/** Half of what a node accepts by default, which leaves room for flushes and for other clients. */
const LISTS_MAX = 32

export class Lanes {
  size = 0
  /** The pages in flight. */
  readonly pages: Record<ListLane, number> = { clusterList: 0, list: 0 }
  readonly of: Readonly<Record<Lane, Queue<Noted>>> = {
    new: new Queue(),
    repeated: new Queue(),
    bound: new Queue(),
    throttled: new Queue(),
    ending: new Queue(),
    clusterList: new Queue(),
    list: new Queue(),
  }
  #last = 0
  /** The first repeated request that is younger than one which has begun, and may come back. */
  #rest: Noted | undefined

  add(call: Pending, name: Lane): Noted {
    this.#last += 1
    const lane = this.of[name]
    const rest = name === 'repeated' ? this.#rest : undefined
    const order = rest?.order ?? this.#last
    const noted = { call, order, lane, before: undefined, behind: undefined }
    if (rest) lane.addBefore(noted, rest)
    else lane.addLast(noted)
    this.size += 1
    return noted
  }

  remove(noted: Noted): void {
    if (noted.lane === undefined) return
    if (noted === this.#rest) this.#rest = noted.behind
    noted.lane.remove(noted)
    noted.lane = undefined
    this.size -= 1
  }

  take(hasSession: boolean, hasRoom: boolean): Pending | undefined {
    const next =
      this.of.ending.first ??
      this.#nextList('list') ??
      this.#nextList('clusterList') ??
      (hasRoom ? (this.#nextRequest(hasSession) ?? this.of.throttled.first) : undefined)
    if (next === undefined) return undefined
    invariant(next.order <= (next.behind?.order ?? Infinity), 'U3: the older request begins first')
    if (next.lane === this.of.repeated) this.#rest = next
    this.remove(next)
    return next.call
  }

  #nextRequest(hasSession: boolean): Noted | undefined {
    const { repeated, new: fresh, bound } = this.of
    const older =
      (fresh.first?.order ?? Infinity) < (bound.first?.order ?? Infinity) ? fresh : bound
    return hasSession ? (repeated.first ?? older.first) : bound.first // U3
  }

  #nextList(lane: ListLane): Noted | undefined {
    const next = this.pages[lane] < LISTS_MAX ? this.of[lane].first : undefined
    if (next !== undefined) this.pages[lane] += 1
    return next
  }

  get needsSession(): boolean {
    return this.of.new.size + this.of.repeated.size > 0
  }
}
