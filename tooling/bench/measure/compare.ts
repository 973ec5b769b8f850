import type { Finding } from './row.ts'

/** Runs one side for one round and returns its figure, such as lock/unlock pairs per second. */
export type Round = (forMs: number) => Promise<number>

export interface Compared {
  readonly ours: number
  readonly theirs: number
  /** Holdfast's figure as a multiple of the other one. */
  readonly ratio: number
}

const ROUNDS = 7
/**
 * How long each side runs before the first round, because V8 goes on compiling for some seconds.
 */
export const WARM_UP_MS = 3_000

/**
 * Interleaves the two sides within one run, so that noise on the host affects both. Each figure is the median
 * over the rounds.
 */
export async function compare(
  ours: Round,
  theirs: Round,
  forMs: number,
  warmUpMs: number = WARM_UP_MS,
): Promise<Compared> {
  const roundMs = forMs / ROUNDS / 2
  await ours(warmUpMs)
  await theirs(warmUpMs)
  const rounds: Compared[] = []
  for (let round = 0; round < ROUNDS; round += 1) {
    rounds.push(compared(await ours(roundMs), await theirs(roundMs)))
  }
  return medians(rounds)
}

export function compared(ours: number, theirs: number): Compared {
  return { ours, theirs, ratio: ours / theirs }
}

/** Formats two times in ms, with `digits` decimals. */
export function inMs({ ours, theirs, ratio }: Compared, digits = 3): Finding {
  return { ratio, detail: `${ours.toFixed(digits)} ms, ${theirs.toFixed(digits)} ms` }
}

export function medians(rounds: readonly Compared[]): Compared {
  return {
    ours: median(rounds.map(({ ours }) => ours)),
    theirs: median(rounds.map(({ theirs }) => theirs)),
    ratio: median(rounds.map(({ ratio }) => ratio)),
  }
}

export function median(figures: readonly number[]): number {
  return figures.toSorted((a, b) => a - b)[figures.length >> 1] ?? Number.NaN
}
