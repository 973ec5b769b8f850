/**
 * Decides when each session is notified that its node is shutting down or drained, and when its new lock
 * requests start being refused.
 */

import type { Instant, Millis } from '@holdfast/primitives'
import { iterateBounded } from '@holdfast/primitives/internal'
import type { SessionNumber } from '../model/inputs.ts'

/**
 * A session that can fail over still gets new locks for this long after the notice, so that calls in flight do
 * not fail.
 */
const NOTICE_PERIOD_MS: Millis = 1_000
/** The most sessions that one input looks at. Many sessions cause many inputs, so each soon has its turn. */
const BATCH_SIZE = 100

export interface LeavingContext {
  /** True for a session that can fail over. */
  lasts(session: SessionNumber): boolean
  /** False while the notice would harm the session. */
  isReady(session: SessionNumber, now: Instant): boolean
  notify(session: SessionNumber, now: Instant): void
}

export class LeavingNotices {
  readonly #sessionManager: LeavingContext
  readonly #unnotified = new Set<SessionNumber>()
  readonly #servedUntil = new Map<SessionNumber, Instant>()

  constructor(sessionManager: LeavingContext) {
    this.#sessionManager = sessionManager
  }

  begin(sessions: readonly SessionNumber[], now: Instant): void {
    for (const session of sessions) this.#unnotified.add(session)
    this.watch(now)
  }

  end(): void {
    this.#unnotified.clear()
    this.#servedUntil.clear()
  }

  /** Call this after each input. */
  watch(now: Instant): void {
    if (this.#unnotified.size === 0) return
    for (const session of [...iterateBounded(this.#unnotified, BATCH_SIZE)]) {
      this.#unnotified.delete(session)
      if (!this.#sessionManager.isReady(session, now)) {
        this.#unnotified.add(session)
        continue
      }
      if (this.#sessionManager.lasts(session) && !this.#servedUntil.has(session))
        this.#servedUntil.set(session, now + NOTICE_PERIOD_MS)
      this.#sessionManager.notify(session, now)
    }
  }

  /** Call this only while the node leaves or is drained. */
  isServed(session: SessionNumber, now: Instant): boolean {
    return this.#unnotified.has(session) || now < (this.#servedUntil.get(session) ?? now)
  }
}
