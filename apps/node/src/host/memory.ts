/** Derives the default lock limit from the heap size, and detects memory pressure. */
import { constants, PerformanceObserver } from 'node:perf_hooks'
import { getHeapSpaceStatistics } from 'node:v8'
import type { NodeInput } from '../machine/index.ts'
import type { NodeEvent } from '../options/events.ts'
import { heapBytesMax, MIB } from './heap-size.ts'

/**
 * Memory budgeted per lock. A compact lock takes under a tenth of this. It
 * grows to full size on a conversion, a second lock on its resource, or a migration, and the node cannot
 * refuse all of those.
 */
const LOCK_BYTES = 3_072

/**
 * High and low watermarks, as fractions of the heap: the node refuses new locks above the first, and accepts
 * them again below the second.
 */
const SHORT_AT = 0.75
const FREE_AT = 0.7

/** The heap of a node without locks. */
const OWN_BYTES = 32 * MIB

/** How many locks a node accepts by default. */
export function locksForHeap(): number {
  return Math.floor((heapBytesMax() * SHORT_AT) / LOCK_BYTES)
}

/** The bytes for tickets, markers and persistent locks: half of what the node itself leaves. */
export function backlogForHeap(): number {
  return Math.floor(Math.max(heapBytesMax() - OWN_BYTES, OWN_BYTES / 4) / 2)
}

/**
 * Whether this fraction of heap use means memory pressure. `undefined` between the watermarks, where the lock
 * limit stays unchanged: an idle node may not run a GC for minutes, and a lower limit would refuse all locks
 * until then.
 */
export function isShortAt(part: number): boolean | undefined {
  if (part > SHORT_AT) return true
  return part > FREE_AT ? undefined : false
}

export interface MemoryWatch {
  put(input: NodeInput): unknown
  notify(event: NodeEvent): void
}

/**
 * Notifies the node of memory pressure. Checks after each full GC, the only time when the live heap size is
 * known. V8 collects more often as the heap fills, at the latest when half of the headroom is used. Returns a
 * function that stops watching.
 */
export function watchMemory({ put, notify }: MemoryWatch): () => void {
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
      notify({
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
