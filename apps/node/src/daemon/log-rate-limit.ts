import type { Millis } from '@holdfast/primitives'

/** Maximum log lines per event kind and minute. Further ones are only counted. */
const LINES_MAX = 20
/**
 * Operators search the log for a specific session, refusal or action, so these events get a much higher
 * limit.
 */
const AUDIT_EVENTS = /^(session-|operator-action|forbidden|access-)/
const AUDIT_LINES_MAX = 10_000
const MINUTE_MS: Millis = 60_000

interface Lines {
  readonly written: Set<string | number>
  leftOut: number
}

/**
 * Rate-limits the log during bursts, such as a thousand clients refused at once. A later line reports how
 * many lines were suppressed.
 */
export class LogRateLimit {
  readonly #lines = new Map<string, Lines>()
  readonly #notify: (event: string, leftOut: number) => void
  #timer: NodeJS.Timeout | undefined

  constructor(notify: (event: string, leftOut: number) => void) {
    this.#notify = notify
  }

  /** True when the line may be written. With `isRecurring` the same line is written once a minute. */
  takes(event: string, line: string, isRecurring: boolean): boolean {
    this.#timer ??= setTimeout(() => this.#endMinute(), MINUTE_MS).unref()
    const lines = this.#lines.getOrInsertComputed(event, () => ({ written: new Set(), leftOut: 0 }))
    // Non-recurring lines are not deduplicated, so each gets a unique key.
    const key = isRecurring ? line : lines.written.size
    const most = AUDIT_EVENTS.test(event) ? AUDIT_LINES_MAX : LINES_MAX
    if (lines.written.has(key) || lines.written.size >= most) {
      lines.leftOut += 1
      return false
    }
    lines.written.add(key)
    return true
  }

  #endMinute(): void {
    this.#timer = undefined
    const past = [...this.#lines]
    this.#lines.clear()
    for (const [event, { leftOut }] of past) if (leftOut > 0) this.#notify(event, leftOut)
  }
}
