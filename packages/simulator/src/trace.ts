import type { Instant } from '@holdfast/primitives'
import { invariant } from '@holdfast/primitives/internal'

/** An event of a run. */
export interface TraceEntry {
  readonly at: Instant
  /** The name of a node, or of another part of the world. */
  readonly who: string
  readonly what: string
  readonly detail: unknown
}

/** The last events of a run. Their details stay values, and become text only when they are read. */
export interface Trace {
  /** Adds an event. The oldest one is dropped when the trace is full. */
  add(at: Instant, who: string, what: string, detail: unknown): void
  /** The remembered entries, oldest first. */
  entries(): readonly TraceEntry[]
  /** How many earlier entries were dropped. */
  readonly forgotten: number
}

/** @param entriesMax How many entries the trace remembers. With 0 the trace costs nothing. */
export function createTrace(entriesMax: number): Trace {
  invariant(Number.isSafeInteger(entriesMax) && entriesMax >= 0, 'a trace has a size')
  const ring: TraceEntry[] = []
  let added = 0
  return {
    add(at, who, what, detail) {
      if (entriesMax === 0) return
      ring[added % entriesMax] = { at, who, what, detail }
      added += 1
    },
    entries() {
      if (added <= entriesMax) return ring.slice()
      const oldest = added % entriesMax
      return [...ring.slice(oldest), ...ring.slice(0, oldest)]
    },
    get forgotten(): number {
      return Math.max(0, added - entriesMax)
    },
  }
}
