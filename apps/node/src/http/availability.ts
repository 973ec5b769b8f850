/**
 * Tracks whether a node grants, and remembers its failures. A gauge of the present would miss an outage between
 * two scrapes, and a counter one before the first scrape.
 */
import type { MembershipTiming, View } from '@holdfast/membership'
import type { Epoch, Instant, Millis } from '@holdfast/primitives'
import type { NodeStatus } from '@holdfast/session/internal'
import { performance, timeOfDay } from '@holdfast/transport/timers'
import type { NodeEvent } from '../options/events.ts'

export const STATES = [
  'granting',
  'awaiting-takeover',
  'recovering',
  'no-lease',
  'joining',
  'drained',
  'leaving',
  'witness',
] as const
type State = (typeof STATES)[number]

/** Outlasts the longest usual scrape interval twice. */
const PAUSE_MEMORY_MS: Millis = 120_000

export class Availability {
  /** The Unix time of the last failure of each kind, in seconds; 0 without one. */
  readonly failedAt = { member: 0, 'all-members': 0, lease: 0 }
  /** The Unix time of the last lost lock, by reason. */
  readonly lockLostAt: Record<string, number> = {}
  /** True once this incarnation has been a member of an active view. */
  wasActive = false
  readonly #now: () => Instant
  #hasLease = false
  #unrecovered: Epoch | undefined
  #inactiveSince: Instant | undefined
  #pausedSince: Instant | undefined
  /** Each is longer than all later ones, which keeps the list short. */
  #pauses: { readonly ms: Millis; readonly endedAt: Instant }[] = []

  constructor(now: () => Instant = performance.now) {
    this.#now = now
  }

  /** Call this before the first event of an incarnation. */
  onIncarnation(): void {
    this.wasActive = false
    this.#hasLease = false
    this.#unrecovered = undefined
    this.#inactiveSince = undefined
    this.#watchPause()
  }

  /** A view lists as ghosts only members that did not leave gracefully. */
  onView({ ghosts, members, lastActive }: View): void {
    if (ghosts.length === 0) return
    const hasSurvivor = members.some(({ joined }) => joined <= lastActive)
    this.failedAt[hasSurvivor ? 'member' : 'all-members'] = unixTime()
  }

  onEvent(event: NodeEvent): void {
    if (event.kind === 'installed') {
      this.#unrecovered = event.epoch
      this.#inactiveSince ??= this.#now()
    } else if (event.kind === 'activated') {
      this.wasActive = true
      this.#inactiveSince = undefined
    } else if (event.kind === 'authority-lost' || event.kind === 'restarting') {
      if (this.wasActive && this.#hasLease) this.failedAt.lease = unixTime()
      this.#hasLease = false
    } else if (event.kind === 'authority-regained') this.#hasLease = true
    else if (event.kind === 'locks-lost') this.lockLostAt[event.why] = unixTime()
    else if (event.kind === 'recovered' && event.epoch === this.#unrecovered)
      this.#unrecovered = undefined
    this.#watchPause()
  }

  stateOf({ node, state, active, members, store }: NodeStatus): State {
    if (state === 'joining' && (store?.waitsFor?.length ?? 0) > 0) return 'awaiting-takeover'
    if (state === 'joining' || state === 'leaving' || state === 'witness') return state
    if (state !== 'member') return 'no-lease'
    if (members.some((one) => one.node === node && one.state === 'drained')) return 'drained'
    if (!active) return 'awaiting-takeover'
    return this.#unrecovered === undefined ? 'granting' : 'recovering'
  }

  /** True when the takeover takes clearly longer than that of a minority, which waits out one lease. */
  isTakeoverSlow({ store }: NodeStatus, { promiseMs }: MembershipTiming): boolean {
    if (this.#inactiveSince === undefined) return false
    return this.#now() - this.#inactiveSince + (store?.waitMs ?? 0) > 2 * promiseMs
  }

  /** The longest pause that goes on, or has ended recently. */
  longestPauseMs(): Millis {
    const now = this.#now()
    const recent = this.#pauses.find(({ endedAt }) => now - endedAt < PAUSE_MEMORY_MS)
    return Math.max(recent?.ms ?? 0, now - (this.#pausedSince ?? now))
  }

  /** A pause needs the lease: without it, this node cannot tell whether the others grant. */
  #watchPause(): void {
    if (this.#hasLease && this.#unrecovered !== undefined) this.#pausedSince ??= this.#now()
    else if (this.#pausedSince !== undefined) {
      const endedAt = this.#now()
      const ms = endedAt - this.#pausedSince
      this.#pauses = [...this.#pauses.filter((pause) => pause.ms > ms), { ms, endedAt }]
      this.#pausedSince = undefined
    }
  }
}

function unixTime(): number {
  return timeOfDay() / 1_000
}
