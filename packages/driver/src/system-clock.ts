import { uptime } from 'node:os'
import { waitByTimer } from '@holdfast/transport/internal'
import { performance, setImmediate, timeOfDay } from '@holdfast/transport/timers'
import type { Clock } from './clock.ts'

/** Two steps of the boot clock of Linux. */
const PROBE_MS = 20

let hasBootClock: boolean | undefined

/** The clocks and timers of this process. They stay real while a test fakes the timers. */
export function createSystemClock(): Clock {
  return {
    now: () => performance.now(),
    after: waitByTimer,
    soon: (callback) => void setImmediate(callback),
    readings() {
      hasBootClock ??= isUptimeFine()
      const monotonic = performance.now()
      return { monotonic, uptime: hasBootClock ? uptimeMs : () => monotonic, wall: timeOfDay() }
    },
  }
}

function uptimeMs(): number {
  return uptime() * 1_000
}

/**
 * True when `os.uptime` keeps pace with the monotonic clock. Only on Linux do the two have one rate. Even there
 * some sources count whole seconds, such as that of Deno. Each of their steps would look like a suspend.
 */
function isUptimeFine(): boolean {
  if (process.platform !== 'linux') return false
  const until = performance.now() + PROBE_MS
  try {
    while (Number.isInteger(uptime())) if (performance.now() > until) return false
    return true
  } catch {
    // A sandbox may forbid the call.
    return false
  }
}
