/** Measures an event from its replicas' history, and formats the result. */
import { oneHolder } from '../checkers/one-holder.ts'
import { tokensRise } from '../checkers/tokens-rise.ts'
import type { Event } from '../history/event.ts'
import { heldUsesByName, readUses, type Use } from '../history/uses.ts'
import type { Scenario } from './scenarios.ts'
import { PROBES, probeOf } from './workload.ts'

/** What the trial saw of an event, as far as it got. */
export interface Played {
  readonly from: number
  readonly until: number
  readonly stoppedAt: ReadonlyMap<string, number>
  readonly wokeAt: ReadonlyMap<string, number>
  readonly repeats?: number
  readonly error?: string
}

export interface Verdict {
  readonly name: string
  readonly boundMs: number
  /** The longest time in which some probe got a grant in no replica. */
  readonly pauseMs: number
  /** By how much it shrinks without the start of processes. The bound is for the rest. */
  readonly startMs: number
  readonly advisoryPauseMs: number
  /** The longest wait of one call, which shows a replica that stalls while others are served. */
  readonly waitMs: number
  readonly lostLocks: number
  readonly repeats: number | undefined
  readonly failures: readonly string[]
}

export function judgeEvent(
  { name, boundMs, awaitsStarts, countsFromWaking, freezes }: Omit<Scenario, 'replicas' | 'play'>,
  played: Played,
  history: readonly Event[],
): Verdict {
  const { until, stoppedAt, wokeAt, repeats, error } = played
  const from = Math.max(played.from, ...(countsFromWaking ? wokeAt.values() : []))
  const uses = readUses(history).map((use) => ({ ...use, name: probeOf(use.name) }))
  const held = heldUsesByName(uses)
  const grants = PROBES.map((each) => held.get(each)?.map(({ heldFrom }) => heldFrom) ?? [])
  const pauseMs = Math.max(...grants.map((times) => longestGap(times, from, until)))
  const starts = awaitsStarts ? history.filter((event) => event.kind === 'loaded') : []
  const netMs = Math.max(...grants.map((times) => longestGap(times, from, until, starts)))
  const advisory = history.filter(({ kind }) => kind === 'advisory-granted').map(({ at }) => at)
  const advisoryPauseMs = longestGap(advisory, from, until)
  const endOf = ({ client }: Use): number => stoppedAt.get(client) ?? until
  const waits = uses
    .filter((use) => PROBES.includes(use.name))
    .map((use) => (use.grantedAt ?? use.endedAt ?? endOf(use)) - Math.max(use.askedAt, from))
  const waitMs = Math.round(waits.reduce((most, ms) => Math.max(most, ms), 0))
  const lost = uses.filter((use) => use.toldLost !== undefined && use.toldLost.at < endOf(use))
  const bystander = lost.find(({ client }) => !(freezes && wokeAt.has(client)))

  const failures = [oneHolder, tokensRise].flatMap((checker) => {
    const found = checker.check(history)
    return found[0] ? [`${checker.name}, ${found.length} times: ${found[0].what}`] : []
  })
  if (netMs > boundMs) failures.push(`the pause is ${netMs - boundMs} ms over its bound`)
  if (bystander) failures.push(`${bystander.client} was not frozen, but lost ${bystander.name}`)
  if (repeats) failures.push('runOnce repeated a job')
  if (error !== undefined) failures.push(error)
  return {
    name,
    boundMs,
    pauseMs,
    startMs: pauseMs - netMs,
    advisoryPauseMs,
    waitMs,
    lostLocks: lost.length,
    repeats,
    failures,
  }
}

/** Both ends count, so a pause that never ends shows. A gap leaves out the longest part that one start has in it. */
function longestGap(
  times: readonly number[],
  from: number,
  until: number,
  starts: readonly { since: number; at: number }[] = [],
): number {
  const ends = [...times.filter((at) => at > from && at < until), until]
  const gaps = ends.map((end, index) => {
    const begin = ends[index - 1] ?? from
    const overlaps = starts.map(({ since, at }) => Math.min(at, end) - Math.max(since, begin))
    return end - begin - Math.max(0, ...overlaps)
  })
  return Math.round(Math.max(...gaps))
}

const WIDTHS = [7, 7, 8, 10, 8, 6, 9, 8]
const lineOf = (name: string, ...cells: readonly (string | number)[]): string =>
  name.padEnd(16) + cells.map((cell, at) => String(cell).padStart(WIDTHS[at] ?? 0)).join('')
const seconds = (ms: number): string => `${(ms / 1_000).toFixed(1)} s`

export const TITLES: string = lineOf(
  'EVENT',
  'PAUSE',
  'START',
  'BOUND',
  'ADVISORY',
  'WAIT',
  'LOST',
  'REPEATS',
  'RESULT',
)

export function formatVerdict(verdict: Verdict): string {
  const { name, pauseMs, startMs, boundMs, advisoryPauseMs, waitMs, lostLocks, repeats, failures } =
    verdict
  const times = [pauseMs, startMs, boundMs, advisoryPauseMs, waitMs].map(seconds)
  const line = lineOf(name, ...times, lostLocks, repeats ?? '?', failures[0] ? 'FAILED' : 'ok')
  return [line, ...failures.flatMap((text) => text.match(/\S.{0,76}(?=\s|$)/g) ?? [])].join('\n   ')
}
