/**
 * The clock for timeouts that a program passes in. It uses real time even under fake timers, because the
 * nodes enforce the same timeouts. While a test cluster is open, it follows the program's own, possibly fake,
 * timers.
 */
import type { Instant } from '@holdfast/primitives'
import type { Wait } from '@holdfast/transport'
import { waitByTimer } from '@holdfast/transport/internal'
import { performance } from '@holdfast/transport/timers'
import { sharedValue } from './copies.ts'

interface TimeoutClock {
  now(): Instant
  readonly wait: Wait
}

const realClock: TimeoutClock = { now: () => performance.now(), wait: waitByTimer }
/** The clocks of the open test clusters. The newest one is used. */
const borrowed: TimeoutClock[] = sharedValue('timeoutClocks', [])

/** The newest borrowed clock, or else the real one. */
export const timeoutClock: TimeoutClock & { isReal(): boolean } = {
  isReal: () => borrowed.length === 0,
  now: () => (borrowed.at(-1) ?? realClock).now(),
  wait: (ms, callback) => (borrowed.at(-1) ?? realClock).wait(ms, callback),
}

/** Returns the function that ends the use of that clock. */
export function useTimeoutClock(clock: TimeoutClock): () => void {
  borrowed.push(clock)
  return () => void borrowed.splice(borrowed.indexOf(clock), 1)
}
