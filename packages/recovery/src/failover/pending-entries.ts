/**
 * The registry entries of former members, and their timers (T4 in `failover.md`).
 *
 * Invariant: a timer starts only in an active view. Until then an evicted node may still grant leases. It ends early
 * only where membership has bounded those leases itself (T9).
 */
import type { Instant } from '@holdfast/primitives'
import type { RegistryEntry } from './route-messages.ts'

interface Pending {
  readonly entry: RegistryEntry
  /** By then this member had installed a view without the entry's node. */
  goneAt?: Instant
  /** `drift`: the factor by which the wait is lengthened for the clock of the former member. */
  timer?: { readonly until: Instant; readonly drift: number }
}

/** Only the entry for the grace period has no id, and a route. T8 and T9 say nothing about its leases. */
export function isInGrace({ entry }: Pending): boolean {
  return entry.id === '' && entry.route > 0
}

/** The sessions of former members for which a recovery waits. */
export class PendingEntries {
  readonly #byId = new Map<string, readonly Pending[]>()
  #hasUnstarted = false
  #hasUndated = false
  #nextAt: Instant = Infinity

  get isEmpty(): boolean {
    return this.#byId.size === 0
  }

  /** The timer of a known route starts anew, for the longer of both waits. */
  add(entry: RegistryEntry): void {
    const all = this.#byId.get(entry.id) ?? []
    const known = all.find((one) => one.entry.route === entry.route)
    const waitMs = Math.max(entry.waitMs, known?.entry.waitMs ?? 0)
    this.#byId.set(entry.id, [
      ...all.filter((one) => one !== known),
      { entry: { ...entry, waitMs } },
    ])
    this.#hasUnstarted = true
    this.#hasUndated = true
  }

  /** Notes the time of the entries that have been added. */
  date(now: Instant): void {
    if (!this.#hasUndated) return
    this.#hasUndated = false
    for (const all of this.#byId.values()) for (const pending of all) pending.goneAt ??= now
  }

  /** Keeps those entries of the session that pass the test. */
  filter(id: string, stays: (pending: Pending) => boolean): void {
    const rest = this.#byId.get(id)?.filter(stays) ?? []
    if (rest.length > 0) this.#byId.set(id, rest)
    else this.#byId.delete(id)
  }

  /** Starts and ends timers. Call this only while the view is active. */
  run(drift: number, now: Instant, endAt: (goneAt: Instant) => Instant): void {
    if (!this.#hasUnstarted && now < this.#nextAt) return
    this.#hasUnstarted = false
    this.#nextAt = Infinity
    for (const id of this.#byId.keys())
      this.filter(id, (pending) => {
        const { entry, goneAt = now } = pending
        const latest = isInGrace(pending) ? Infinity : endAt(goneAt)
        pending.timer ??= { until: Math.min(now + entry.waitMs * drift, latest), drift }
        const { until } = pending.timer
        if (until > now) this.#nextAt = Math.min(this.#nextAt, until)
        return until > now
      })
  }

  /** Each entry with the rest of its wait, on the former member's clock. So passing it on lengthens nothing. */
  list(now: Instant): readonly RegistryEntry[] {
    return [...this.#byId.values()].flat().map(({ entry, timer }) => {
      if (timer === undefined) return entry
      return { ...entry, waitMs: Math.max(0, Math.ceil((timer.until - now) / timer.drift)) }
    })
  }

  deadline(now: Instant): Instant | undefined {
    return this.isEmpty || this.#nextAt <= now || this.#nextAt === Infinity
      ? undefined
      : this.#nextAt
  }
}
