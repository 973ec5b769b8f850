/**
 * Decides when each session is notified that its node is shutting down or drained, and when its new lock
 * requests start being refused.
 */
import type { Instant, Millis } from '@holdfast/primitives'
import type { SessionNumber } from '../model/inputs.ts'

/**
 * A session that can migrate still gets new locks for this long after the notice, so that calls in flight do
 * not fail.
 */
const PATIENCE_MS: Millis = 1_000

export interface LeavingContext {
  /** True for a session that can move to another node. */
  lasts(session: SessionNumber): boolean
  /** False while the notice would harm the session. */
  isReady(session: SessionNumber, now: Instant): boolean
  tell(session: SessionNumber, now: Instant): void
}

export class LeavingNotices {
  readonly #desk: LeavingContext
  readonly #untold = new Set<SessionNumber>()
  readonly #servedUntil = new Map<SessionNumber, Instant>()

  constructor(desk: LeavingContext) {
    this.#desk = desk
  }

  begin(sessions: readonly SessionNumber[], now: Instant): void {
    for (const session of sessions) this.#untold.add(session)
    this.watch(now)
  }

  end(): void {
    this.#untold.clear()
    this.#servedUntil.clear()
  }

  /** Call this after each input. */
  watch(now: Instant): void {
    if (this.#untold.size === 0) return
    for (const session of this.#untold) {
      if (!this.#desk.isReady(session, now)) continue
      this.#untold.delete(session)
      if (this.#desk.lasts(session) && !this.#servedUntil.has(session))
        this.#servedUntil.set(session, now + PATIENCE_MS)
      this.#desk.tell(session, now)
    }
  }

  /** Call this only while the node leaves or is drained. */
  isServed(session: SessionNumber, now: Instant): boolean {
    return this.#untold.has(session) || now < (this.#servedUntil.get(session) ?? now)
  }
}
