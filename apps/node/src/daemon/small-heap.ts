/**
 * Keeps the memory of a daemon near to what its locks need. By itself V8 gives new objects up to 128 MiB, lets garbage
 * grow to several times the live heap, and keeps both for minutes. An embedded node leaves the heap to its program.
 */
import { PerformanceObserver } from 'node:perf_hooks'
import { getHeapSpaceStatistics, setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import type { Millis } from '@holdfast/primitives'
import { MIB, runtimeFlags } from '../host/heap-size.ts'

/** The space for new objects stops growing at this size. */
const YOUNG_BYTES = 8 * MIB
/** How much the old objects may grow before the next full collection. */
const GROWTH_PERCENT = 30

const CHECK_MS: Millis = 2_000
/** A node is quiet when it has used less than this share of a processor since the last check. */
const QUIET_SHARE = 0.1
/** A collection stops the process for about 40 ms, and for longer with more rows in the tables. */
const ROWS_MAX = 10_000

/** Returns a function that ends the care. An operator who sizes the young generation gets V8's own behaviour. */
export function keepHeapSmall(rowCount: () => number): () => void {
  if (/semi.space|heap.growing/.test(runtimeFlags())) return () => undefined
  setFlagsFromString(`--heap-growing-percent=${GROWTH_PERCENT}`)
  // A daemon runs the same code again after each quiet time.
  setFlagsFromString('--no-flush-bytecode')
  const observer = limitYoungGeneration()
  const timer = collectWhenQuiet(rowCount)
  return () => {
    observer.disconnect()
    clearInterval(timer)
  }
}

/** V8 reads `--max-semi-space-size` only at the start of the process, but the factor at each growth. */
function limitYoungGeneration(): PerformanceObserver {
  let factor = 0
  const check = (): void => {
    const young = getHeapSpaceStatistics().find(({ space_name: name }) => name === 'new_space')
    const wanted = (young?.space_size ?? 0) < YOUNG_BYTES ? 2 : 1
    if (wanted !== factor) setFlagsFromString(`--semi-space-growth-factor=${wanted}`)
    factor = wanted
  }
  const observer = new PerformanceObserver(check)
  observer.observe({ entryTypes: ['gc'] })
  check()
  return observer
}

/**
 * A node that has lost its work allocates too little for V8 to collect, and only a collection gives pages back. That
 * collection also drops optimized code, so it comes only after the start, and after many locks have gone.
 */
function collectWhenQuiet(rowCount: () => number): NodeJS.Timeout {
  let usage = process.cpuUsage()
  let isDue = true
  const check = (): void => {
    const { user, system } = process.cpuUsage(usage)
    usage = process.cpuUsage()
    const isQuiet = (user + system) / 1_000 < QUIET_SHARE * CHECK_MS
    const hasMany = rowCount() > ROWS_MAX
    isDue ||= hasMany
    if (!isDue || hasMany || !isQuiet) return
    collect()
    isDue = false
  }
  return setInterval(check, CHECK_MS).unref()
}

function collect(): void {
  setFlagsFromString('--expose-gc')
  // Only this flavor also shrinks the spaces.
  runInNewContext('globalThis.gc?.({ type: "major", execution: "sync", flavor: "last-resort" })')
}
