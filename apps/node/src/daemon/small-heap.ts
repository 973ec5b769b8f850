/**
 * Tunes V8 to keep the daemon's memory close to what its locks need. By default V8 grows the young generation
 * to 64 MiB, lets garbage reach several times the live heap, and retains both for minutes. Embedded nodes
 * leave heap tuning to the application.
 */
import { PerformanceObserver } from 'node:perf_hooks'
import { getHeapSpaceStatistics, setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import type { Millis } from '@holdfast/primitives'
import { MIB, runtimeFlags } from '../host/heap-size.ts'

/** The young generation stops growing at this size. */
const YOUNG_BYTES = 8 * MIB
/** How much the old generation may grow before the next full GC. */
const GROWTH_PERCENT = 30

const CHECK_MS: Millis = 2_000
/** The node is idle if it used less than this fraction of a CPU since the last check. */
const QUIET_SHARE = 0.1
/** Force no GC above this table size: it pauses the process for about 40 ms, and longer with more rows. */
const ROWS_MAX = 10_000
/** A node that has used this much CPU time since startup has optimized code, which takes about as long to rebuild. */
const WARM_MS: Millis = 1_000

/**
 * Returns a function that stops the tuning. Does nothing if the operator has set V8's semi-space or
 * heap-growth flags.
 */
export function keepHeapSmall(rowCount: () => number): () => void {
  if (/semi.space|heap.growing/.test(runtimeFlags())) return () => undefined
  setFlagsFromString(`--heap-growing-percent=${GROWTH_PERCENT}`)
  // Keep bytecode: a daemon runs the same code again after each idle period.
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
 * An idle node allocates too little to trigger a GC, and only a GC returns pages to the OS. A forced GC also
 * discards optimized code, so it runs only after many locks were released, and once while the node is still cold.
 */
function collectWhenQuiet(rowCount: () => number): NodeJS.Timeout {
  const startMs = cpuMs()
  let lastMs = startMs
  let isFirst = true
  let hadMany = false
  const check = (): void => {
    const usedMs = cpuMs()
    const isQuiet = usedMs - lastMs < QUIET_SHARE * CHECK_MS
    lastMs = usedMs
    const hasMany = rowCount() > ROWS_MAX
    hadMany ||= hasMany
    const isDue = hadMany || (isFirst && usedMs - startMs < WARM_MS)
    if (!isDue || hasMany || !isQuiet) return
    collect()
    isFirst = false
    hadMany = false
  }
  return setInterval(check, CHECK_MS).unref()
}

function cpuMs(): Millis {
  const { user, system } = process.cpuUsage()
  return (user + system) / 1_000
}

function collect(): void {
  setFlagsFromString('--expose-gc')
  // Only this flavor also shrinks the spaces.
  runInNewContext('globalThis.gc?.({ type: "major", execution: "sync", flavor: "last-resort" })')
}
