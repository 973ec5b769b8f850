/**
 * The departure of a node: it hands its resources over, lets its sessions finish, and leaves.
 *
 * The node leaves when both conditions hold. Every member that stays has opened the resources that it took
 * over. And no session here has a lock or waits for one. The node leaves at the latest after twice the time to drain.
 * The first part is for the sessions. The second part is for the end of their locks, which their owners may
 * trust for a while. While many locks are still moving to other nodes, the time begins again, for up to a minute.
 */
import type { Instant, Millis } from '@holdfast/primitives'
import { HANDOVER_MS_MAX } from './endings.ts'
import type { NodeLimits } from './options.ts'

export class Departure {
  readonly #drain: NodeLimits['drainMs']
  #drainMs: Millis = 0
  readonly #promiseMs: () => Millis
  #startedAt: Instant | undefined
  #prolongedMs: Millis = 0
  #movedAt: Instant = Number.NEGATIVE_INFINITY
  #isDrained = false
  /** True once the node has said goodbye. */
  isGone = false
  /** True when every member that stays has opened the resources of this node. */
  isHandedOver = false

  /** `promiseMs` is the longest time for which the owner of a closed session may trust its locks. */
  constructor(drain: NodeLimits['drainMs'], promiseMs: () => Millis) {
    this.#drain = drain
    this.#promiseMs = promiseMs
  }

  get underWay(): boolean {
    return this.#startedAt !== undefined
  }

  /** Begins the departure. Returns false when it has begun already. */
  start(now: Instant): boolean {
    if (this.underWay) return false
    this.#drainMs = typeof this.#drain === 'number' ? this.#drain : this.#drain(this.#promiseMs())
    this.#startedAt = now
    return true
  }

  /** How long sessions may still finish, in ms. `undefined` while the node stays. */
  leavesIn(now: Instant): Millis | undefined {
    if (this.#startedAt === undefined) return undefined
    return Math.max(0, this.#startedAt + this.#drainMs - now)
  }

  /** How long the node certainly stays, in ms. No view waits for it after that, so no promise may be longer. */
  staysFor(now: Instant): Millis {
    return Math.max(0, (this.#startedAt ?? Number.POSITIVE_INFINITY) + this.#boundMs - now)
  }

  /**
   * Returns true when the time to drain begins again, because locks have moved in its second half. That half
   * bridges the pause between the move of the resources and that of the sessions.
   */
  prolong(isMoving: boolean, now: Instant): boolean {
    if (isMoving) this.#movedAt = now
    if (this.#isDrained || this.isGone || this.leavesIn(now) !== 0) return false
    if (now - this.#movedAt > this.#drainMs / 2 || this.#prolongedMs >= HANDOVER_MS_MAX)
      return false
    this.#prolongedMs += now - (this.#startedAt ?? now)
    this.#startedAt = now
    return true
  }

  /** True once: when the time for the sessions is over. */
  drainIsOver(now: Instant): boolean {
    if (this.#isDrained || this.leavesIn(now) !== 0) return false
    this.#isDrained = true
    return true
  }

  /** True once: when the node may leave. `quiet`: the node masters nothing, and its sessions have no locks. */
  mayGo(quiet: boolean, now: Instant): boolean {
    if (this.#startedAt === undefined || this.isGone) return false
    this.isGone = (this.isHandedOver && quiet) || now >= this.#startedAt + this.#boundMs
    return this.isGone
  }

  deadline(): Instant | undefined {
    if (this.#startedAt === undefined || this.isGone) return undefined
    return this.#startedAt + (this.#isDrained ? this.#boundMs : this.#drainMs)
  }

  get #boundMs(): Millis {
    return this.#drainMs + Math.max(this.#drainMs, this.#promiseMs())
  }
}
