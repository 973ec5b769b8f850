import type { Millis } from '@holdfast/primitives'
import { clearTimeout, setTimeout } from '../timers.ts'

/** Calls `task` once after `ms`, unless the returned function is called before. */
export type Wait = (ms: Millis, task: () => void) => () => void

/** The longest time of a timer in Node.js. A longer one would fire after a millisecond. */
const TIMER_MS_MAX = 2 ** 31 - 1

/** Waits with this process's timers. Chains several for a delay beyond their maximum. */
export function waitByTimer(ms: Millis, task: () => void, keepsAlive = true): () => void {
  // The time is rounded up, because a timer that fires early would find nothing due.
  let leftMs = Math.ceil(Math.max(0, ms))
  let timer: NodeJS.Timeout | undefined
  const waitOn = (): void => {
    const partMs = Math.min(leftMs, TIMER_MS_MAX)
    leftMs -= partMs
    timer = setTimeout(leftMs > 0 ? waitOn : task, partMs)
    if (!keepsAlive) timer.unref()
  }
  waitOn()
  return () => clearTimeout(timer)
}
