import type { Instant } from '@holdfast/primitives'
import { clearTimeout, setTimeout } from '@holdfast/transport/timers'

/** Node.js fires a longer timer immediately. An early tick is harmless to a state machine. */
const TIMER_MS_MAX = 2 ** 31 - 1

/** A timer for a state machine's deadline. */
export interface Alarm {
  /** With `keepsAlive` the process waits for the alarm. */
  set(at: Instant | undefined, keepsAlive?: boolean): void
}

/** Re-arms the timer only when the deadline moves earlier, since most deadlines move later. */
export function createAlarm(now: () => Instant, ring: (at: Instant) => void): Alarm {
  let timer: NodeJS.Timeout | undefined
  let armedAt = Number.POSITIVE_INFINITY
  return {
    set(at, keepsAlive = false) {
      if ((at ?? Number.POSITIVE_INFINITY) === armedAt && !keepsAlive) return
      if (at !== undefined && at > armedAt && !keepsAlive) return
      clearTimeout(timer)
      armedAt = at ?? Number.POSITIVE_INFINITY
      if (at === undefined) return
      const onTime = (): void => {
        armedAt = Number.POSITIVE_INFINITY
        ring(at)
      }
      timer = setTimeout(onTime, Math.min(TIMER_MS_MAX, Math.max(0, Math.ceil(at - now()))))
      if (!keepsAlive) timer.unref()
    },
  }
}
