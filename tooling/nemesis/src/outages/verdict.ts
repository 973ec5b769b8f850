import { markdownTable } from 'markdown-table'
import type { ClusterName } from '../run/args.ts'
import type { OutageEvent } from './events.ts'
import type { Seen } from './stage.ts'

export interface Verdict {
  readonly event: string
  readonly cluster: ClusterName
  readonly holders: number
  readonly lost: number
  /** Until new names were granted, and the locks of dead holders. */
  readonly waitMs: number
  readonly failures: readonly string[]
}

const time = (ms: number): string => (ms < 1_000 ? `${ms} ms` : `${(ms / 1_000).toFixed(1)} s`)

export function judgeOutage(event: OutageEvent, cluster: ClusterName, seen: Seen): Verdict {
  const { name, forMs, boundMs = Infinity } = event
  const { holders, servedMs, watchedMs } = seen
  const [dead, living] = forMs === undefined ? [holders, []] : [[], holders]
  const lost = living.filter(({ heldMs, grantedMs }) => Math.min(heldMs, grantedMs) < watchedMs)
  const overlaps = holders.filter(({ heldMs, grantedMs }) => grantedMs < heldMs)
  const waitMs = Math.max(servedMs, ...dead.map(({ grantedMs }) => grantedMs))
  const failures = [
    ...overlaps.map(({ kind }) => `${kind} and its rival held the lock at once`),
    ...lost.map(({ kind, heldMs }) => `${kind} lost its lock, last held at ${time(heldMs)}`),
    ...dead
      .filter(({ grantedMs }) => grantedMs < 0)
      .map(({ kind }) => `${kind} lost its lock before the fault`),
    ...(waitMs > boundMs ? [`the wait exceeds ${time(boundMs)}`] : []),
  ]
  const counts = { holders: living.length, lost: lost.length }
  return { event: name, cluster, ...counts, waitMs, failures: cluster === 'etcd' ? [] : failures }
}

export function formatVerdict(verdict: Verdict): string {
  const { event, cluster, holders, lost, waitMs, failures } = verdict
  const kept = holders > 0 ? `${holders - lost} of ${holders} kept, ` : ''
  const result = Number.isNaN(waitMs) ? 'error' : `${kept}grants after ${time(waitMs)}`
  const line = `${cluster.padEnd(9)} ${event.padEnd(15)} ${result}`
  return [line, ...failures].join('\n  ')
}

/** A Markdown table with the worst round of each event. */
export function formatTable(
  events: readonly OutageEvent[],
  clusters: readonly ClusterName[],
  verdicts: readonly Verdict[],
): string {
  const rows = events.map(({ name, about, forMs = 0, boundMs }) => [
    about,
    boundMs === undefined ? `kept through ${time(forMs)}` : `at most ${time(boundMs)}`,
    ...clusters.map((cluster) => {
      const rounds = verdicts.filter((one) => one.event === name && one.cluster === cluster)
      return rounds.length === 0 ? '' : formatCell(rounds, boundMs !== undefined)
    }),
  ])
  return markdownTable([['event', 'bound', ...clusters], ...rows], { alignDelimiters: false })
}

function formatCell(rounds: readonly Verdict[], isTimed: boolean): string {
  const sum = (key: 'lost' | 'holders'): number => rounds.reduce((all, one) => all + one[key], 0)
  const waitMs = Math.max(...rounds.map((one) => one.waitMs))
  if (Number.isNaN(waitMs)) return 'error'
  if (sum('lost') > 0) return `${sum('lost')} of ${sum('holders')} lost`
  return isTimed ? time(waitMs) : 'kept'
}
