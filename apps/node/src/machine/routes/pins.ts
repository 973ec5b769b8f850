/**
 * The branches that this node's own programs have at other members (Z1 to Z4 in `moves.md`).
 *
 * Invariant: no master frees the locks of a pinned branch unless its program asks for that. They go only after a poll
 * or a view change, and both need this node's answer. So the program relies on the lease of its primary session alone.
 *
 * Suppose the branch's node exits while the program blocks. If this node reported its grace as elapsed, the new master
 * would grant a lock that the program still holds. So it first recalls the branch, which fails over to this node.
 */
import type { View } from '@holdfast/membership'
import { earliestOf, type Incarnation, type Instant, type Millis } from '@holdfast/primitives'
import type { SessionNumber } from '../model/inputs.ts'

/** The pause between recalls. A program that runs fails over by itself before the first one. */
const RECALL_MS: Millis = 50
/** Others wait, so a branch that cannot fail over within this time costs its program all locks. */
const RECALL_MS_MAX: Millis = 10_000
const NOT_MOVED = `a direct session of this program has not failed over to its own node within ${RECALL_MS_MAX / 1_000} s`

export interface PinsContext {
  recall(primary: SessionNumber, secret: string): void
  revoke(primary: SessionNumber, detail: string, now: Instant): void
}

export interface NewPin {
  readonly primary: SessionNumber
  readonly primaryId: string
  readonly secret: string
  /** The node of the branch's route. `undefined` for this node. */
  readonly host: Incarnation | undefined
}

interface Pin extends NewPin {
  readonly route: number
  /** True once a view has been without the host. */
  isLost?: boolean
  /** Set while others wait for the branch. */
  recalls?: { readonly since: Instant; nextAt: Instant }
}

export class Pins {
  readonly #node: PinsContext
  /** By the id of the branch. */
  readonly #pins = new Map<string, Pin>()
  #members: View['members'] = []

  constructor(node: PinsContext) {
    this.#node = node
  }

  add(id: string, pin: NewPin, now: Instant): void {
    this.#pins.set(id, { ...pin, route: 1 })
    this.#noteLost(now)
  }

  delete(id: string): void {
    this.#pins.delete(id)
  }

  /** The ids of this session's pinned branches. */
  of(primary: SessionNumber): readonly string[] {
    return [...this.#pins].flatMap(([id, pin]) => (pin.primary === primary ? id : []))
  }

  /** The primary session with that id, if it has a pinned branch. */
  primaryOf(id: string): SessionNumber | undefined {
    return [...this.#pins.values()].find(({ primaryId }) => primaryId === id)?.primary
  }

  has(id: string): boolean {
    return this.#pins.has(id)
  }

  /** The branch has confirmed a route at this node. The polls of lower routes wait until that one serves. */
  onConfirmed(id: string, route: number): void {
    const pin = this.#pins.get(id)
    if (pin === undefined || route <= pin.route) return
    const { primary, primaryId, secret } = pin
    this.#pins.set(id, { primary, primaryId, secret, host: undefined, route })
  }

  install({ members }: View, now: Instant): void {
    this.#members = members
    this.#noteLost(now)
  }

  #noteLost(now: Instant): void {
    for (const pin of this.#pins.values()) {
      const { host } = pin
      if (host === undefined || this.#members.some((one) => one.incarnation === host)) continue
      pin.isLost = true
      recall(pin, now)
    }
  }

  /** True while this node's grace must not elapse (Z2). */
  get hasLost(): boolean {
    return [...this.#pins.values()].some(({ isLost }) => isLost === true)
  }

  /** True while this node must not answer the poll of that route (Z2). */
  holds(id: string, route: number): boolean {
    return this.#pins.get(id)?.route === route
  }

  onPoll(id: string, route: number, now: Instant): void {
    const pin = this.#pins.get(id)
    if (pin?.route === route) recall(pin, now)
  }

  deadline(): Instant | undefined {
    let earliest: Instant | undefined
    for (const { recalls } of this.#pins.values()) earliest = earliestOf(earliest, recalls?.nextAt)
    return earliest
  }

  work(now: Instant): void {
    for (const { primary, secret, recalls } of this.#pins.values()) {
      if (recalls === undefined || now < recalls.nextAt) continue
      recalls.nextAt = now + RECALL_MS
      if (now < recalls.since + RECALL_MS_MAX) this.#node.recall(primary, secret)
      else this.#node.revoke(primary, NOT_MOVED, now)
    }
  }
}

function recall(pin: Pin, now: Instant): void {
  pin.recalls ??= { since: now, nextAt: now + RECALL_MS }
}
