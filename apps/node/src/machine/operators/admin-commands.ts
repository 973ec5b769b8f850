import type { Membership, MembershipOutput } from '@holdfast/membership'
import type { Instant } from '@holdfast/primitives'
import type { SessionCall } from '@holdfast/session'
import type { SessionNumber } from '../model/inputs.ts'
import type { Outbox } from '../peers/outbox.ts'

type AdminCommand = Extract<SessionCall, { readonly kind: 'order' }>

/** Forwards admin commands to the membership, and routes each result back to the session that issued it. */
export class AdminCommands {
  readonly #membership: Membership
  readonly #outbox: Outbox
  readonly #waiting = new Map<number, { readonly session: SessionNumber; readonly call: number }>()
  #lastNumber = 0

  constructor(membership: Membership, outbox: Outbox) {
    this.#membership = membership
    this.#outbox = outbox
  }

  pass(session: SessionNumber, { call, order }: AdminCommand, now: Instant): void {
    this.#lastNumber += 1
    this.#waiting.set(this.#lastNumber, { session, call })
    this.#membership.handle({ kind: 'order', number: this.#lastNumber, order }, now)
  }

  ended({ number, fault }: Extract<MembershipOutput, { readonly kind: 'ordered' }>): void {
    const asked = this.#waiting.get(number)
    if (asked === undefined) return
    this.#waiting.delete(number)
    const { session, call } = asked
    if (fault === undefined) this.#outbox.notify(session, { kind: 'ordered', call })
    else this.#outbox.notify(session, { kind: 'refused', call, reason: fault })
  }
}
