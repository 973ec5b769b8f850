/** Checks a failover against its replicas' history, and formats the result. */
import { oneHolder } from '../checkers/one-holder.ts'
import { tokensRise } from '../checkers/tokens-rise.ts'
import type { Event } from '../history/event.ts'
import type { RoundResult } from './round.ts'
import type { Scenario } from './scenarios.ts'

export interface Verdict extends Readonly<RoundResult> {
  readonly name: string
  readonly grants: number
  readonly lostLocks: number
  /** The longest time without any grant. */
  readonly pauseMs: number
  readonly failures: readonly string[]
}

export function judgeFailover(
  { name, isWitnessed }: Pick<Scenario, 'name' | 'isWitnessed'>,
  played: RoundResult,
  history: readonly Event[],
): Verdict {
  const grants = history.filter(({ kind }) => kind === 'granted').map(({ at }) => at)
  const pauses = grants.map((at, index) => at - (grants[index - 1] ?? at))
  const lostLocks = history.filter(({ kind }) => kind === 'told-lost').length
  const failures = [oneHolder, tokensRise].flatMap((checker) => {
    const found = checker.check(history)
    return found[0] ? [`${checker.name}, ${found.length} times: ${found[0].what}`] : []
  })
  if (isWitnessed && lostLocks > 0)
    failures.push('a failover that all members witnessed cost locks')
  if (played.error !== undefined) failures.push(played.error)
  const pauseMs = Math.round(Math.max(0, ...pauses))
  return { name, ...played, grants: grants.length, lostLocks, pauseMs, failures }
}

const WIDTHS: readonly number[] = [6, 10, 6, 10, 7]
const lineOf = (name: string, ...cells: readonly (string | number)[]): string =>
  [name.padEnd(21), ...cells.map((cell, at) => String(cell).padStart(WIDTHS[at] ?? 0))].join('  ')
const seconds = (ms: number): string => `${(ms / 1_000).toFixed(1)} s`

export const TITLES: string = lineOf(
  'ROUND',
  'LAG',
  'LOST VIEWS',
  'GRANTS',
  'LOST LOCKS',
  'PAUSE',
  'RESULT',
)

export function formatVerdict(number: number, verdict: Verdict): string {
  const { name, lagMs = 0, lostViews = '?', grants, lostLocks, pauseMs, failures } = verdict
  const cells = [seconds(lagMs), lostViews, grants, lostLocks, seconds(pauseMs)]
  const line = lineOf(
    `${String(number).padStart(2)} ${name}`,
    ...cells,
    failures.length === 0 ? 'ok' : 'FAILED',
  )
  const details = failures.flatMap((text) => text.match(/\S.{0,76}(?=\s|$)/g) ?? [])
  return [line, ...details].join('\n   ')
}
