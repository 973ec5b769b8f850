import type { NodeStatus } from '@holdfast/client'
import type { Sample, Use } from '../model/answers.ts'

type Counts = NodeStatus['members'][number]['counts']

/** How far the charts look back, in seconds. */
const SPAN = 300

/** The samples of the charts. Rates come from the counters of those members that have answered twice in a row. */
export class History {
  samples: readonly Sample[] = []
  /** By the start of each member, because its counters begin again with it. */
  #counts = new Map<string, Counts>()
  #countedAt = 0

  add({ members }: NodeStatus, use: Use | undefined): void {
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
      waiting: use?.waits.count ?? null,
      longestWaitMs: use === undefined ? null : (use.waits.rows[0]?.forMs ?? 0),
    }
    const isRecent = ({ time }: Sample): boolean => time < sample.time && time > sample.time - SPAN
    this.samples = [...this.samples.filter(isRecent), sample]
    this.#counts = all
    this.#countedAt = now
  }
}
