/**
 * The faults of a world, for deciding whether they may cost a program its locks. Faults that follow each other
 * before the cluster has recovered count as one outage, with the gaps between them.
 */
import type { Instant, Millis } from '@holdfast/primitives'

export interface LoggedFault {
  /**
   * - `outage`: tolerated up to a length.
   * - `one-node`: the other nodes can go on, so by itself it is tolerated at any length.
   * - `severe`: the session timeout promises nothing.
   */
  readonly kind: 'outage' | 'one-node' | 'severe'
  /** Absent for a fault of the cluster, which hits all programs. */
  readonly program?: string | undefined
}

interface Entry extends LoggedFault {
  readonly from: Instant
  until: Instant
}

interface Outage {
  readonly from: Instant
  until: Instant
  recoveredAt: Instant
  readonly faults: Entry[]
}

/** In lease durations. The default timeout of 10 s tolerates 6 s and 5 s. */
const MARGIN = { program: 4 / 3, cluster: 5 / 3 }
/** How many lease durations after a fault each lease is renewed. */
const RECOVERY = { program: 1 / 2, cluster: 2 }
const ROUNDING_MS = 0.01

interface Setup {
  readonly now: () => Instant
  readonly promiseMs: Millis
  /** How long after its recovery an outage may still end a lease. */
  readonly reachMs: Millis
}

export class FaultLog {
  readonly #setup: Setup
  readonly #entries: Entry[] = []

  constructor(setup: Setup) {
    this.#setup = setup
  }

  /** Returns the function that ends a fault of unknown length. */
  add(fault: LoggedFault, lengthMs: Millis = Infinity): () => void {
    const { now } = this.#setup
    const entry = { ...fault, from: now(), until: now() + lengthMs }
    this.#entries.push(entry)
    return () => {
      entry.until = Math.min(entry.until, now())
    }
  }

  /** True after a recent outage that this session timeout need not cover. */
  exceeds(program: string, timeoutMs: Millis): boolean {
    return this.#recent(program).some(({ from, until, faults }) => {
      const toleratedMs = timeoutMs - MARGIN[scopeOf(faults)] * this.#setup.promiseMs
      if (toleratedMs <= 0 || faults.some(({ kind }) => kind === 'severe')) return true
      const lacksNode = faults.some(({ kind }) => kind === 'one-node')
      if (lacksNode && faults.length === 1) return false
      // The cluster may then need that node's next incarnation, which waits out the last one.
      if (lacksNode && faults.filter((one) => one.program === undefined).length > 1) return true
      return until - from > toleratedMs + ROUNDING_MS
    })
  }

  /** True when a recent outage had begun by then, and the cluster had not recovered from it. */
  wasInOutage(program: string, at: Instant): boolean {
    return this.#recent(program).some(({ from, recoveredAt }) => from <= at && at <= recoveredAt)
  }

  describe(program: string): string {
    const faults = this.#recent(program).flatMap((outage) => outage.faults)
    const texts = faults.map(
      (one) =>
        `${one.kind} of ${one.program ?? 'all'} ${Math.round(one.from)}-${Math.round(one.until)}`,
    )
    return texts.join(', ') || 'no fault'
  }

  #recent(program: string): readonly Outage[] {
    const { now, promiseMs, reachMs } = this.#setup
    const outages: Outage[] = []
    for (const fault of this.#entries.filter((one) => (one.program ?? program) === program)) {
      const [{ from }, until] = [fault, Math.min(fault.until, now())]
      if (from > (outages.at(-1)?.recoveredAt ?? -Infinity))
        outages.push({ from, until, recoveredAt: until, faults: [] })
      const last = outages.at(-1) as Outage
      last.faults.push(fault)
      last.until = Math.max(last.until, until)
      last.recoveredAt = Math.max(last.recoveredAt, until + RECOVERY[scopeOf([fault])] * promiseMs)
    }
    return outages.filter(({ recoveredAt }) => now() <= recoveredAt + reachMs)
  }
}

function scopeOf(faults: readonly LoggedFault[]): 'program' | 'cluster' {
  return faults.every(({ program }) => program !== undefined) ? 'program' : 'cluster'
}
