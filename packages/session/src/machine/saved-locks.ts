/**
 * Lets locks survive the crash of a node that is alone. No second node can have their backups, so the node's disk has them.
 * The answer `saved` is the node's *promise* that its next start keeps these locks for `keptMs`.
 *
 *     save ──► saved ──► ... ──► save ──► saved        the session renews the node's promise while it has locks
 *     the connection ends ──► the saved locks stay trusted for `keptMs`, and the others are lost
 *
 * Invariants:
 * - V1: A lock counts as saved when it has had no completion since the session sent its last successful `save`.
 * - V2: `saved` counts for half of `keptMs` from the sending of `save`. After that the node may forget the locks.
 * - V3: The end of the connection must prove that the node has died. That is so only with `outliveMs` 0 and without
 *   `mayBreak`, and only when the program has not ended the connection itself.
 * - V4: The session loses a lock whose unanswered call writes a value. Another program may have written a newer one before the
 *   crash, and the heir would make the older one valid again.
 */
import type { Instant, Millis } from '@holdfast/primitives'
import type { SessionEnd } from '../ends.ts'
import type { ContinuationServices } from './continuation-services.ts'
import { addLocksBelow, loseLocks } from './revocation.ts'
import type { Answer } from './session-words.ts'
import { trustUntil } from './trust.ts'

/** The node's promise lasts for three such pauses, so one refusal costs nothing. */
const PINGS_PER_SAVE = 4
/** The session renews a short promise sooner: after this part of `keptMs`. */
const PAUSE_PART = 1 / 7

export class SavedLocks {
  /** True when the node offers to save locks, and V3 holds. */
  isOffered = false
  /** True once the program has asked for a save, in this session or in a former one. */
  isWanted = false
  readonly #services: ContinuationServices
  readonly #endsWithNode: boolean
  /** When each unanswered `save` was sent. */
  readonly #asked = new Map<number, Instant>()
  /** For each lock that has changed, the number of the last `save` before that. */
  readonly #changed = new Map<number, number>()
  #last = { call: 0, at: Number.NEGATIVE_INFINITY }
  #promise: { readonly call: number; readonly until: Instant; readonly keptMs: Millis } | undefined

  constructor(services: ContinuationServices, endsWithNode: boolean) {
    this.#services = services
    this.#endsWithNode = endsWithNode
  }

  onOffered(): void {
    this.isOffered = this.#endsWithNode // V3
  }

  has(lock: number): boolean {
    const isOlder = (this.#changed.get(lock) ?? 0) < (this.#promise?.call ?? 0) // V1
    return isOlder && this.#services.held.has(lock)
  }

  /** Call this with each pong. */
  renew(pingMs: Millis, now: Instant): void {
    const { held, call, nextNumber } = this.#services
    if (!this.isWanted || !this.isOffered || held.size === 0 || this.#asked.size > 0) return
    const { keptMs = Number.POSITIVE_INFINITY } = this.#promise ?? {}
    if (now < this.#last.at + Math.min((PINGS_PER_SAVE - 0.5) * pingMs, PAUSE_PART * keptMs)) return
    call({ kind: 'call', call: { kind: 'save', call: nextNumber() } }, now)
  }

  onAsked(call: number, now: Instant): void {
    this.isWanted = true
    this.#asked.set(call, now)
    this.#last = { call, at: now }
  }

  onAnswer(answer: Answer): void {
    const at = this.#asked.get(answer.call)
    this.#asked.delete(answer.call)
    if (at === undefined || answer.kind !== 'saved' || !this.isOffered) return
    const { call, keptMs } = answer
    this.#promise = { call, keptMs, until: trustUntil(at, keptMs / 2, keptMs) } // V2
  }

  /** The session has got this lock, or a completion for it. */
  onChanged(lock: number): void {
    if (this.#last.call > 0) this.#changed.set(lock, this.#last.call)
  }

  left(lock: number): void {
    if (this.#last.call > 0) this.#changed.delete(lock)
  }

  /** Call this when the node has ended the connection. Returns false, and changes nothing, when no lock can survive that. */
  outlast(end: SessionEnd, now: Instant): boolean {
    const { held, pending, trust } = this.#services
    if (this.#promise === undefined || now >= this.#promise.until) return false
    const gone = new Set(held.keys().filter((lock) => !this.has(lock)))
    for (const { call } of pending.each()) {
      if ('value' in call && call.value !== undefined) gone.add(call.lock) // V4
    }
    addLocksBelow(gone, this.#services)
    if (held.keys().every((lock) => gone.has(lock))) return false
    if (!trust.outlast(this.#promise.keptMs, now)) return false
    loseLocks(this.#services, gone, end)
    return true
  }
}
