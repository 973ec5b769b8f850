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
 * - V3: With `outliveMs` 0 a living node frees the locks with the connection. So its end must prove that the node has died.
 *   That is so only without `mayBreak`, and only when the program has not ended the connection itself.
 * - V4: The session loses a lock whose unanswered call writes a value. Another program may have written a newer one before the
 *   crash, and the heir would make the older one valid again.
 * - V5: With `outliveMs` the end of the connection proves nothing. So the session needs `outlives` in `saved`: a living node
 *   keeps the locks for `keptMs`, too. The trust then counts from the sending of `save`.
 * - V6: The longer trust is only for saved locks. So the session drops a grant that it reads after it has ended the connection.
 *   The heir asks for that lock again.
 */
import type { Instant, Millis } from '@holdfast/primitives'
import type { SessionEnd } from '../ends.ts'
import type { ContinuationOptions, ContinuationServices } from './continuation-services.ts'
import type { LostLocks } from './lost-locks.ts'
import { addLocksBelow, loseLocks } from './revocation.ts'
import type { Answer } from './session-words.ts'
import { trustUntil } from './trust.ts'

/** The node's promise lasts for three such pauses, so one refusal costs nothing. */
const PINGS_PER_SAVE = 4
/** With V5 the age of the last save shortens the time that the node has for its restart. */
const PINGS_PER_OUTLIVING_SAVE = 2
/** After a break, locks that are not saved may move to an heir until so long before the end of their trust, in ms. */
const LAST_MOMENT_MS: Millis = 300
/** The session renews a short promise sooner: after this part of `keptMs`. */
const PAUSE_PART = 1 / 7

export class SavedLocks {
  /** True when the node offers to save locks, and V3 or V5 can hold. */
  isOffered = false
  /** True once the program has asked for a save, in this session or in a former one. */
  isWanted = false
  readonly #services: ContinuationServices
  readonly #lost: LostLocks
  readonly #outlives: boolean
  readonly #mayBreak: boolean
  /** How the connection has ended, while locks that are not saved wait for an heir. */
  #broken: SessionEnd | undefined
  /** When each unanswered `save` was sent. */
  readonly #asked = new Map<number, Instant>()
  /** For each lock that has changed, the number of the last `save` before that. */
  readonly #changed = new Map<number, number>()
  #last = { call: 0, at: Number.NEGATIVE_INFINITY }
  #promise:
    | {
        readonly call: number
        readonly at: Instant
        readonly until: Instant
        readonly keptMs: Millis
      }
    | undefined

  constructor(
    services: ContinuationServices,
    { survival, mayBreak }: ContinuationOptions,
    lost: LostLocks,
  ) {
    this.#services = services
    this.#lost = lost
    this.#outlives = (survival?.outliveMs ?? 0) > 0
    this.#mayBreak = mayBreak
  }

  onOffered(): void {
    this.isOffered = this.#outlives || !this.#mayBreak // V3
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
    const pings = this.#outlives ? PINGS_PER_OUTLIVING_SAVE : PINGS_PER_SAVE
    if (now < this.#last.at + Math.min((pings - 0.5) * pingMs, PAUSE_PART * keptMs)) return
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
    if (at === undefined || answer.kind !== 'saved') return
    const { call, keptMs, outlives } = answer
    if (this.#outlives && outlives !== true) this.isOffered = false // V5
    if (!this.isOffered) return
    const forMs = this.#outlives ? keptMs : keptMs / 2 // V2
    this.#promise = { call, at, keptMs, until: trustUntil(at, forMs, keptMs) }
  }

  /** The session has got this lock, or a completion for it. */
  onChanged(lock: number): void {
    if (this.#last.call > 0) this.#changed.set(lock, this.#last.call)
  }

  left(lock: number): void {
    if (this.#last.call > 0) this.#changed.delete(lock)
  }

  /** The last moment at which the saved locks can stay without the others. */
  get deadline(): Instant | undefined {
    return this.#broken === undefined ? undefined : this.#services.trust.until - LAST_MOMENT_MS
  }

  /** Call this with each input. */
  pass(now: Instant): void {
    const end = this.#broken
    if (end === undefined || now < (this.deadline ?? now)) return
    this.#broken = undefined
    this.#outlast(end, now, false)
  }

  /** Call this when the connection has ended. Returns false, and changes nothing, when no saved lock can survive that. */
  outlast(end: SessionEnd, isOwn: boolean, now: Instant): boolean {
    if (isOwn && !this.#outlives) return false // V3
    return this.#outlast(end, now, this.#outlives)
  }

  #outlast(end: SessionEnd, now: Instant, mayWait: boolean): boolean {
    const { held, pending, trust } = this.#services
    if (this.#promise === undefined || now >= this.#promise.until) return false
    const gone = new Set(held.keys().filter((lock) => !this.has(lock)))
    for (const { call } of pending.each()) {
      if ('value' in call && call.value !== undefined) gone.add(call.lock) // V4
    }
    addLocksBelow(gone, this.#services)
    if (held.keys().every((lock) => gone.has(lock))) return false
    if (mayWait && gone.size > 0) {
      this.#broken = end
      return true
    }
    const { keptMs, at } = this.#promise
    if (!trust.outlast(keptMs, now, this.#outlives ? at : undefined)) return false // V5
    this.#lost.add(gone)
    loseLocks(this.#services, gone, end)
    return true
  }
}
