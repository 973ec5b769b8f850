import type { NodeStatus } from '@holdfast/client'
import type { Sample, Usage } from '../model/responses.ts'

type Counts = NodeStatus['members'][number]['counts']

/** How far the charts look back, in seconds. */
export const SPAN = 900
/** A longer time without a sample is a gap in the charts, in seconds. */
const GAP = 15
const UNKNOWN = { grantsPerSecond: null, meanWaitMs: null, waiting: null, longestWaitMs: null }

/** The samples of the charts. Rates come from the counters of those members that have answered twice in a row. */
export class History {
  #samples: readonly Sample[] = []
  /** Keyed by incarnation, because a member's counters reset when it restarts. */
  #counts = new Map<string, Counts>()
  #countedAt = performance.now()

  /** The time since the last sample. */
  get ageMs(): number {
    return performance.now() - this.#countedAt
  }

  /** The samples after that time. All of them when the clock has been set back meanwhile. */
  since(time: number): readonly Sample[] {
    const isKnown = time <= (this.#samples.at(-1)?.time ?? 0)
    return isKnown ? this.#samples.filter((one) => one.time > time) : this.#samples
  }

  add({ members }: NodeStatus, use: Usage | undefined): void {
    const now = performance.now()
    const all = new Map(members.map(({ node, joined, counts }) => [`${node}#${joined}`, counts]))
    let [grants, waitedMs, isKnown] = [0, 0, false]
    for (const [start, counts] of all) {
      const before = this.#counts.get(start)
      if (counts === undefined || before === undefined) continue
      grants += counts.grants - before.grants
      waitedMs += counts.waitedMs - before.waitedMs
      isKnown = true
    }
    const sample = {
      time: Date.now() / 1_000,
      grantsPerSecond: isKnown ? (1_000 * grants) / (now - this.#countedAt) : null,
      meanWaitMs: isKnown ? waitedMs / Math.max(1, grants) : null,
      waiting: use?.waiting ?? null,
      longestWaitMs: use?.longestWaitMs ?? null,
    }
    const isRecent = ({ time }: Sample): boolean => time < sample.time && time > sample.time - SPAN
    const recent = this.#samples.filter(isRecent)
    const before = recent.at(-1)?.time ?? sample.time
    const gap = sample.time - before > GAP ? [{ ...UNKNOWN, time: before + 1 }] : []
    this.#samples = [...recent, ...gap, sample]
    this.#counts = all
    this.#countedAt = now
  }
}
