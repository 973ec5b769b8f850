/** The tickets and markers of a node for tests. Without peers or a store, each change commits at once. */
import type { LockEngine } from '@holdfast/lock-engine'
import type { Instant } from '@holdfast/primitives'
import { Schedule } from '@holdfast/primitives/internal'
import type { SessionCall } from '@holdfast/session'

type Call = Extract<SessionCall, { readonly kind: 'reserve' | 'unreserve' }>

export class TestReservations {
  readonly #reserved: LockEngine['reserved']
  readonly #expiries: Schedule<{ readonly id: string }>

  constructor({ reserved }: LockEngine) {
    this.#reserved = reserved
    this.#expiries = new Schedule(({ id }) => reserved.spaceOf(id) !== undefined)
  }

  answer(session: number, call: Call, now: Instant): 'done' | 'gone' {
    const { id, space } = call
    if (call.kind === 'unreserve') {
      if (this.#reserved.spaceOf(id) !== space) return 'gone'
      this.#reserved.remove(id, false, now)
      return 'done'
    }
    const claim = this.#reserved.claimOf(session, call.held, space)
    if (claim === undefined) return 'gone'
    this.#reserved.add(id, claim, now)
    this.#expiries.add({ id }, now + call.forMs)
    return 'done'
  }

  expire(id: string, now: Instant): void {
    if (this.#reserved.spaceOf(id) !== undefined) this.#reserved.remove(id, true, now)
  }

  deadline(): Instant | undefined {
    return this.#reserved.unwanted.size > 0 ? 0 : this.#expiries.next()
  }

  /** Ends those that are purged or expired. */
  sweep(now: Instant): void {
    const reserved = this.#reserved
    for (const id of reserved.unwanted) reserved.remove(id, true, now)
    for (let due = this.#expiries.takeDue(now); due; due = this.#expiries.takeDue(now))
      reserved.remove(due.id, true, now)
  }
}
