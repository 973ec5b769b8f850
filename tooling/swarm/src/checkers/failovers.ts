import type { Instant } from '@holdfast/primitives'
import type { SessionCall, SessionEvent } from '@holdfast/session'
import { DefaultMap } from '../base/default-map.ts'
import { Violation } from './checker.ts'
import type { IsExempt } from './exemptions.ts'
import { GrantedLease } from './granted-lease.ts'

const NAME = 'failovers'

/**
 * Checks one session's failovers from the traffic on its connections, on the client's clock. The client's
 * lease never outlasts the one granted by its current node, or named to it. The client reclaims nothing after a gap between
 * leases, and a failover never shortens its lease. No master lacks a lock that the client reclaims in time.
 */
export class FailoverChecker {
  readonly #client: string
  readonly #isOlder: boolean
  /**
   * Lease expiry per connection. A node may have read a ping as soon as it was sent, so the lease may count
   * from then.
   */
  readonly #leases = new DefaultMap<number, GrantedLease>(
    () => new GrantedLease((sent, forMs) => sent + 1 + forMs),
  )
  #connection = 1

  /** `isOlder`: the client's `confirm` names no lease, because it has waited for an offer that lasts as long (C2). */
  constructor(client: string, isOlder = false) {
    this.#client = client
    this.#isOlder = isOlder
  }

  get #leasedUntil(): Instant {
    return this.#leases.of(this.#connection).until
  }

  onEvent(connection: number, event: SessionEvent, now: Instant): void {
    this.#leases.of(connection).onEvent(event, now)
  }

  onConfirm(
    connection: number,
    { entries, leaseMs = -Infinity }: Extract<SessionCall, { readonly kind: 'confirm' }>,
    now: Instant,
  ): void {
    if (entries !== undefined && now >= this.#leasedUntil)
      throw new Violation(NAME, `${this.#client} reclaims its locks after a gap in the promises`)
    const next = this.#leases.of(connection)
    next.keep(this.#leases.of(this.#connection), this.#isOlder ? next.offeredUntil : now + leaseMs)
    this.#connection = connection
  }

  assertWithinLease(trustedUntil: Instant): void {
    if (trustedUntil <= this.#leasedUntil) return
    throw new Violation(NAME, `${this.#client} trusts for longer than its node has promised`)
  }

  /** Call this after each input that the session has outlived with its locks, except a clock jump (C2). */
  assertNotShortened(before: Instant, after: Instant): void {
    if (after >= before) return
    throw new Violation(NAME, `${this.#client} has lost ${before - after} ms of its lease`)
  }

  /** Call this when the client receives the end of its session while its lease is still valid. */
  assertKept(isExempt: IsExempt, detail = ''): void {
    if (!/^(no master has|lock \d+ of the ledger|the ledger has)|out of turn/.test(detail)) return
    if (isExempt('failed-over-through-lost-view', { detail })) return
    throw new Violation(NAME, `${this.#client} lost its session in a failover: ${detail}`)
  }
}
