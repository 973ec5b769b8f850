/** What this package keeps for programs that were written against an earlier release. */
import type { SessionEvent, SessionPortEvents, ValueBlock } from '@holdfast/session'

/**
 * The value block of a resource.
 * @deprecated Use `ValueBlock`.
 */
export type ValueCopy = ValueBlock

/** The outdated members of `SessionClock`. */
export interface DeprecatedClock {
  /**
   * True once after a clock jump, such as a suspend, that the monotonic clock does not show.
   * @deprecated Use `jumps`.
   */
  jumped?(): boolean
}

export interface CountingClock {
  now(): number
  jumps(): number
  lostMs?(): number
  stands?(jumps: number): boolean
}

/** All sessions on a clock share one count, because `jumped` reports a jump only to its first caller. */
const counts = new WeakMap<object, number>()

/** Takes a clock with `jumps`, or with `jumped`. */
export function countingJumps(
  clock: Pick<CountingClock, 'now'> & Partial<CountingClock> & DeprecatedClock,
): CountingClock {
  if (clock.jumps !== undefined) return clock as CountingClock
  return {
    now: () => clock.now(),
    jumps() {
      const count = (counts.get(clock) ?? 0) + (clock.jumped?.() === true ? 1 : 0)
      counts.set(clock, count)
      return count
    },
  }
}

export function deliverEvents(receiver: SessionPortEvents, events: readonly SessionEvent[]): void {
  if (receiver.onEvents !== undefined) receiver.onEvents(events)
  else for (const event of events) receiver.onEvent(event)
}

/** The outdated options of `createPortOpener`. */
export interface DeprecatedDialOptions {
  /** @deprecated Has no effect. Give `name` to `createCluster` or `openRawSession`. */
  readonly name?: string
}
