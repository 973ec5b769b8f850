/**
 * How many pages of the log may be on their way to or from one voter. The window doubles while answers are quick. Heartbeats
 * wait behind those pages, so it shrinks when an answer takes half of their interval.
 */
import type { Instant, Millis } from '@holdfast/primitives'
import { PAGES_MAX } from './log.ts'

const FIRST_PAGES = 16

export class Window {
  /** When the next pages are due, or those on their way count as lost. */
  dueAt: Instant
  readonly #heartbeatMs: Millis
  #pages = FIRST_PAGES
  #sentAt: Instant | undefined

  constructor(heartbeatMs: Millis, now: Instant) {
    this.#heartbeatMs = heartbeatMs
    this.dueAt = now
  }

  /** Returns how many pages to send. */
  open(now: Instant): number {
    if (this.#sentAt !== undefined) this.#pages = 1
    this.#sentAt = now
    this.dueAt = now + this.#heartbeatMs
    return this.#pages
  }

  /** `isAll`: no more pages are on their way. */
  onAnswer(isAll: boolean, now: Instant): void {
    this.dueAt = isAll ? now : now + this.#heartbeatMs
    if (!isAll || this.#sentAt === undefined) return
    const isQuick = now - this.#sentAt < this.#heartbeatMs / 2
    this.#pages = isQuick ? Math.min(2 * this.#pages, PAGES_MAX) : Math.ceil(this.#pages / 2)
    this.#sentAt = undefined
  }
}
