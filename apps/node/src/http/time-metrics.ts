/**
 * The histograms of how long calls waited for locks, and how long locks were held. The lock engine counts both.
 */
import { timeBoundsMs } from '@holdfast/lock-engine'
import type { LockTimes, TimeCounts } from '@holdfast/lock-engine/internal'
import type { Metric, Registry } from '@prometheus-io/client'

interface TimeFamily {
  readonly name: string
  readonly help: string
  readonly of: (times: LockTimes) => TimeCounts
}

const families: readonly TimeFamily[] = [
  {
    name: 'holdfast_lock_wait_seconds',
    help: 'How long new locks were waited for, by the mode that was granted, at their master',
    of: ({ waited }) => waited,
  },
  {
    name: 'holdfast_lock_hold_seconds',
    help: 'How long locks were in a mode until they were unlocked or converted, at their master',
    of: ({ held }) => held,
  },
]

/**
 * Adds the histograms. The library only asks a metric for its name and its values. Its own histogram would need
 * a call for each lock, which costs more than the lock.
 */
export function addTimeMetrics(registry: Registry, read: () => LockTimes | undefined): void {
  for (const { name, help, of } of families) {
    const get = async (): Promise<object> => {
      const times = read()
      const counts = times === undefined ? [] : of(times).read()
      const values = counts.flatMap((one) => valuesOf(name, one))
      return { name, help, type: 'histogram', values, aggregator: 'sum' }
    }
    registry.registerMetric({ name, get } as unknown as Metric)
  }
}

interface Value {
  readonly metricName: string
  readonly labels: Readonly<Record<string, string>>
  readonly value: number
}

function valuesOf(
  name: string,
  { mode, counts, sumMs }: ReturnType<TimeCounts['read']>[number],
): readonly Value[] {
  let count = 0
  const buckets = counts.map((more, at) => {
    count += more
    const bound = timeBoundsMs[at]
    const le = bound === undefined ? '+Inf' : String(bound / 1_000)
    return { metricName: `${name}_bucket`, labels: { mode, le }, value: count }
  })
  return [
    ...buckets,
    { metricName: `${name}_sum`, labels: { mode }, value: sumMs / 1_000 },
    { metricName: `${name}_count`, labels: { mode }, value: count },
  ]
}
