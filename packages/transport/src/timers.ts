/**
 * Real clocks and timers for all code that keeps locks alive, unaffected by a test's fake timers. The cluster
 * runs on real time, and would expire a client whose timers had stopped.
 *
 * This module captures each function once, so later fakes have no effect. `genuine` and the first four
 * constants bypass fakes that were installed before it was loaded.
 */
import { performance as hostPerformance } from 'node:perf_hooks'
import type { Instant, Millis } from '@holdfast/primitives'
import { realTimers } from './real-timers.ts'

const timers = realTimers()

/** Node.js makes this date itself, so its class is never a mocked one. */
const HostDate = structuredClone(new Date(0)).constructor as DateConstructor
/** A spy may have taken the place of `Date.now` already. That of `node:test` shows `mock` only to a read. */
const readWallClock = Reflect.get(HostDate.now, 'mock')
  ? () => new HostDate().getTime()
  : HostDate.now
/** Fakes cover this method, but do not replace it. Bun has it on the object itself. */
const readMonotonic: () => Instant =
  Object.getPrototypeOf(hostPerformance).now ?? hostPerformance.now

/** The fakes of Vitest and Jest have a clock, which keeps the function that each of them replaces. */
function genuine<Run>(run: Run & { readonly clock?: Record<string, Run> }, name: string): Run {
  return run.clock?.[`_${name}`] ?? run
}

/** As the global of this name. */
export const setTimeout: typeof globalThis.setTimeout = timers.setTimeout
/** As the global of this name. */
export const clearTimeout: typeof globalThis.clearTimeout = timers.clearTimeout
/** As the global of this name. */
export const setInterval: typeof globalThis.setInterval = timers.setInterval
/** As the global of this name. */
export const clearInterval: typeof globalThis.clearInterval = timers.clearInterval
/** As the global of this name. */
export const setImmediate: typeof globalThis.setImmediate = timers.setImmediate
/** Resolves after a time in ms: `setTimeout` of `node:timers/promises`. */
export const delay: typeof import('node:timers/promises').setTimeout = timers.delay

const queueHostMicrotask = genuine(globalThis.queueMicrotask, 'queueMicrotask')
/** A native promise, even where a library has replaced the global class. */
const resolved = (async () => undefined)()

/** As the global of this name, which is slower because it creates an `AsyncResource` for each task. */
export function queueMicrotask(task: () => void): void {
  void resolved.then(() => {
    try {
      task()
    } catch (error) {
      // Many programs only log a rejection, and would go on with a broken state machine.
      queueHostMicrotask(() => {
        throw error
      })
    }
  })
}

/** As `process.nextTick`. */
export const nextTick: (task: () => void) => void = genuine(process.nextTick, 'nextTick')

const readShared = genuine(process.hrtime, 'hrtime').bigint

/** The clock of the global of this name, in ms. */
export const performance: Pick<typeof hostPerformance, 'now'> = {
  now: () => readMonotonic.call(hostPerformance),
}

/**
 * The monotonic clock of all threads of this process, ms. `performance.now` begins anew in each thread, and under
 * Bun and Deno this clock does, too.
 */
export function sharedNow(): Instant {
  return Number(readShared()) / 1e6
}

/** The wall clock, in milliseconds since 1970. An operator or a time daemon may set it. */
export function timeOfDay(): Millis {
  return readWallClock()
}
