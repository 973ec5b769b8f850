import type { Instant } from '@holdfast/primitives'
import { clearTimeout, setTimeout } from '@holdfast/transport/timers'

/** Node.js would ring at once for a longer time. A machine takes an early tick. */
const TIMER_MS_MAX = 2 ** 31 - 1

/** A timer for the deadline of a machine. */
export interface Alarm {
  /** With `keepsAlive` the process waits for the alarm. */
  set(at: Instant | undefined, keepsAlive?: boolean): void
}

/** A timer that is set anew only when the deadline moves closer, since most deadlines move away. */
export function createAlarm(now: () => Instant, ring: () => void): Alarm {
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
        ring()
      }
      timer = setTimeout(onTime, Math.min(TIMER_MS_MAX, Math.max(0, Math.ceil(at - now()))))
      if (!keepsAlive) timer.unref()
    },
  }
}
