/** One connection of a lasting session, and what its node has promised. */
import type { Instant, Millis } from '@holdfast/primitives'
import type { Event, Opened } from '../machine/session-words.ts'
import { trustUntil } from '../machine/trust.ts'
import type { SessionCall } from '../messages.ts'
import { type Connection, OWN_CALL, type Put } from './words.ts'

/** A promise that has not grown for this part of its length belongs to a node in trouble. The rest is the time to move. */
const PATIENCE_PART = 1 / 3
/** Two pongs that rest on the same lease differ by less than this part of their length. */
const GROWTH_PART = 1 / 20

export class Line {
  readonly terms: Connection
  opened: Opened | undefined
  /** Absent at a node of version 1, where no session can move. */
  attached: Event<'attached'> | undefined
  isLeaving = false
  /** Why the connection has ended. */
  end: string | undefined
  /** Until when the program may trust its locks by this node's word. */
  until: Instant = Number.NEGATIVE_INFINITY
  /** The last promise that was longer than all before it, and when the node was asked for it. */
  promise: { readonly at: Instant; readonly authorityMs: Millis } | undefined
  /** When the ping was sent that the node has answered last. */
  heardAt: Instant = Number.NEGATIVE_INFINITY
  roundTripMs: Millis = 0
  readonly #put: Put
  readonly #guardMs: Millis
  /** The pings without an answer. One may pass another while the connection is full. */
  readonly #pings: { readonly call: number; at: Instant }[] = []
  /** The pings since the promise has last grown, and when the first of them was sent. */
  #inVain = { count: 0, since: 0 }
  #grownTo: Instant = Number.NEGATIVE_INFINITY

  constructor(terms: Connection, guardMs: Millis, put: Put) {
    this.terms = terms
    this.#guardMs = guardMs
    this.#put = put
  }

  send(call: SessionCall): void {
    if (this.end === undefined) this.#put({ kind: 'send', connection: this.terms.connection, call })
  }

  ping(now: Instant, call: number = OWN_CALL): void {
    if (this.end !== undefined) return
    this.#pings.push({ call, at: now })
    if (this.#inVain.count === 0) this.#inVain.since = now
    this.#inVain.count += 1
    this.send({ kind: 'ping', call, sent: Math.floor(now) })
  }

  /** Returns when the ping was sent. The line does not rely on the node's `sent`. */
  onPong({ call, authorityMs }: Event<'pong'>, now: Instant): Instant | undefined {
    const index = this.#pings.findIndex((one) => one.call === call)
    const [ping] = index < 0 ? [] : this.#pings.splice(index, 1)
    if (ping === undefined) return undefined
    this.heardAt = ping.at
    this.roundTripMs = now - ping.at
    this.onPromise(ping.at, authorityMs)
    return ping.at
  }

  untilBy(at: Instant, authorityMs: Millis): Instant {
    return trustUntil(at, authorityMs, this.opened?.leaseMs ?? 0) - this.#guardMs
  }

  onPromise(at: Instant, authorityMs: Millis): void {
    const until = this.untilBy(at, authorityMs)
    if (authorityMs === 0 || until <= this.until) return
    this.until = until
    if (!this.#isGrowth(until, this.#grownTo, authorityMs)) return
    this.promise = { at, authorityMs }
    this.#grownTo = until
    this.#inVain.count = 0
  }

  #isGrowth(until: Instant, before: Instant, lengthMs: Millis): boolean {
    return until > before + lengthMs * GROWTH_PART
  }

  /** True when this node promises clearly more than that one. */
  outlasts(other: Line): boolean {
    return this.#isGrowth(this.until, other.until, this.promise?.authorityMs ?? 0)
  }

  /** What the node has promised to a spare was for no locks. */
  onAttached(event: Event<'attached'>): void {
    this.attached = event
    this.promise = undefined
    this.until = Number.NEGATIVE_INFINITY
    this.#grownTo = Number.NEGATIVE_INFINITY
  }

  /** The clock has lost time, so no promise and no earlier ping counts. */
  forget(): void {
    this.until = Number.NEGATIVE_INFINITY
    this.#grownTo = Number.NEGATIVE_INFINITY
    for (const ping of this.#pings) ping.at = Number.NEGATIVE_INFINITY
  }

  /** From then on the node counts as hung or cut off. A program that sends no pings never gets there. */
  get stalledAt(): Instant | undefined {
    if (this.promise === undefined || this.#inVain.count === 0) return undefined
    return this.#inVain.since + this.promise.authorityMs * PATIENCE_PART
  }

  get pingsInVain(): number {
    return this.#inVain.count
  }

  /** With `close` the node need not wait for the end of its promise. */
  hangUp({ close }: { readonly close: boolean }): void {
    if (close) this.send({ kind: 'close', call: OWN_CALL })
    if (this.end === undefined) this.#put({ kind: 'hang-up', connection: this.terms.connection })
    this.end ??= 'the client has closed the connection'
  }
}
