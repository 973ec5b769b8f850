import { constants, PerformanceObserver } from 'node:perf_hooks'
import { getHeapSpaceStatistics } from 'node:v8'
import type { NodeInput } from '../machine/index.ts'
import type { NodeEvent } from '../options/events.ts'
import { heapBytesMax, MIB } from './heap-size.ts'

/**
 * The memory that the node reserves for each lock. A lone lock takes less than a tenth of it. But a lock grows to this size with a
 * conversion, with a second lock on its name, or when it moves. The node cannot refuse all of these.
 */
const LOCK_BYTES = 3_072

/** The parts of the heap at which the node refuses new locks, and at which it accepts them again. */
const SHORT_AT = 0.75
const FREE_AT = 0.7

/** How many locks a node accepts by default. */
export function locksForHeap(): number {
  return Math.floor((heapBytesMax() * SHORT_AT) / LOCK_BYTES)
}

/**
 * Whether memory is short when this part of the heap is used. `undefined` between the two marks, where the node keeps its
 * limit. An idle node may not collect garbage again for minutes, so a lower limit would refuse all locks for that long.
 */
export function isShortAt(part: number): boolean | undefined {
  if (part > SHORT_AT) return true
  return part > FREE_AT ? undefined : false
}

export interface MemoryWatch {
  put(input: NodeInput): unknown
  tell(event: NodeEvent): void
}

/**
 * Tells a node when its memory runs short. The check follows each full garbage collection, because only then is
 * the used part of the heap known. V8 collects more often as room gets scarce, at the latest when half of the
 * rest is used up. Returns a function that ends the watch.
 */
export function watchMemory({ put, tell }: MemoryWatch): () => void {
  const bytesMax = heapBytesMax()
  let isShort = false
  const check = (): void => {
    const part = oldBytes() / bytesMax
    const wasShort = isShort
    const verdict = isShortAt(part)
    if (verdict === undefined) return
    isShort = verdict
    // Each time that memory is short, the node lowers its limit.
    if (isShort || wasShort) put({ kind: 'memory', isShort })
    if (isShort !== wasShort) {
      const kind = isShort ? 'memory-short' : 'memory-free'
      tell({
        kind,
        usedMiB: Math.round((part * bytesMax) / MIB),
        ofMiB: Math.round(bytesMax / MIB),
      })
    }
  }
  const observer = new PerformanceObserver((list) => {
    if (list.getEntries().some(isFullCollection)) check()
  })
  observer.observe({ entryTypes: ['gc'] })
  return () => observer.disconnect()
}

/** The types of Node.js leave out the details of these entries. */
function isFullCollection(entry: object): boolean {
  const { detail } = entry as { readonly detail: { readonly kind: number } }
  return detail.kind === constants.NODE_PERFORMANCE_GC_MAJOR
}

function oldBytes(): number {
  let bytes = 0
  for (const { space_name: name, space_used_size: used } of getHeapSpaceStatistics()) {
    if (!name.startsWith('new_')) bytes += used
  }
  return bytes
}
