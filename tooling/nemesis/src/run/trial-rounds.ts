/** Partition timing, verdict and report of the trial `local-holder`. */
import type { Observation } from '../client/rival.ts'

/** The number of rounds with distinct phases. */
export const ROUNDS = 20
/** The time between two heartbeats of a node, and between two pings of a client, with the default settings. */
export const PERIODS_MS = { beat: 500, ping: 400 } as const

/**
 * The offset of the partition within the heartbeat and ping periods, in ms. Heartbeat periods count from zero
 * on the shared clock.
 */
export interface PartitionPhase {
  readonly beatMs: number
  readonly pingMs: number
}

/** Both strides are coprime to `ROUNDS`, so every phase occurs, and the first few rounds are far apart. */
export function phaseOf(index: number): PartitionPhase {
  const phase = (stride: number, periodMs: number): number =>
    (((index * stride) % ROUNDS) * periodMs) / ROUNDS
  return { beatMs: phase(7, PERIODS_MS.beat), pingMs: phase(9, PERIODS_MS.ping) }
}

export interface Round {
  readonly number: number
  readonly moment: PartitionPhase
  readonly cutAt: number
  readonly lostFrames: number
  /** What the holder had seen when it unlocked, and the waiter after that. */
  readonly holder: Observation
  readonly waiter: Observation
}

export interface TrialOutcome {
  readonly isGreen: boolean
  readonly rounds: readonly Round[]
  /** Why the trial is inconclusive or did not finish. */
  readonly error?: string
}

/** Returns what went wrong in a round, or `undefined`. */
function findViolation({ holder, waiter }: Round): string | undefined {
  if (waiter.grantedAt === undefined) return 'WAITER NOT SERVED'
  const { trustedUntil = Number.POSITIVE_INFINITY } = holder
  if (waiter.grantedAt > trustedUntil) return undefined
  // A grant counts even if the waiter lost it before its first check.
  const bothUntil = Math.min(trustedUntil, waiter.trustedUntil ?? waiter.grantedAt)
  return `TWO HOLDERS, ${Math.ceil(bothUntil - waiter.grantedAt)} ms`
}

export function judgeTrial(rounds: readonly Round[], error: string | undefined): TrialOutcome {
  const problem = error ?? (rounds.length === 0 ? 'no round was played' : undefined)
  const isGreen = problem === undefined && rounds.every((one) => findViolation(one) === undefined)
  return { isGreen, rounds, ...(problem === undefined ? {} : { error: problem }) }
}

const COLUMNS = 80
const WIDTHS: readonly number[] = [5, 4, 4, 6, 10, 7, 7]

const lineOf = (cells: readonly (string | number)[]): string =>
  cells.map((cell, at) => String(cell).padStart(WIDTHS[at] ?? 0)).join('  ')

export const TITLES: string = lineOf([
  'ROUND',
  'BEAT',
  'PING',
  'FRAMES',
  'HOLDER',
  'TRUSTED',
  'GRANTED',
  'RESULT',
])

export function formatRound(round: Round): string {
  const { number, moment, cutAt, lostFrames, holder, waiter } = round
  const sincePartition = (at: number | undefined): string =>
    at === undefined ? 'never' : `${((at - cutAt) / 1_000).toFixed(2)} s`
  const fate = holder.isLost ? 'lost it' : `kept at ${holder.node ?? '?'}`
  const times = [sincePartition(holder.trustedUntil), sincePartition(waiter.grantedAt)]
  const result = findViolation(round) ?? 'ok'
  return lineOf([number, moment.beatMs, moment.pingMs, lostFrames, fate, ...times, result])
}

export function formatTotals({ isGreen, rounds, error }: TrialOutcome): string {
  const kept = rounds.filter(({ holder }) => !holder.isLost).length
  const violations = rounds.filter((round) => findViolation(round) !== undefined).length
  const why = error?.match(new RegExp(`\\S.{0,${COLUMNS - 1}}(?=\\s|$)`, 'g')) ?? []
  const totals = `${rounds.length} rounds, the holder kept its lock in ${kept}, ${violations} violations`
  return ['', ...why, `${isGreen ? 'green' : 'red'}: ${totals}`].join('\n')
}
