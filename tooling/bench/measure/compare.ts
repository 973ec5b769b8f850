import type { Cells, Finding } from './row.ts'

/** Runs one side for one round and returns its figure, such as lock/unlock pairs per second. */
export type Round = (forMs: number) => Promise<number>

export interface Compared {
  readonly ours: number
  readonly theirs: number
  /** Holdfast's figure as a multiple of the other one. */
  readonly ratio: number
}

const ROUNDS = 7
/** The warm-up of rows that run in one process, or compare Holdfast with itself. Others use `warm-up.ts`. */
export const WARM_UP_MS = 3_000

/** Warms both sides up alike, and then interleaves them. */
export async function compare(
  ours: Round,
  theirs: Round,
  forMs: number,
  warmUp: (side: Round) => Promise<unknown> = (side) => side(WARM_UP_MS),
): Promise<Compared> {
  await warmUp(ours)
  await warmUp(theirs)
  return await interleave(ours, theirs, forMs)
}

/** Alternates the two sides, so that noise on the host affects both. Each figure is the median over the rounds. */
export async function interleave(ours: Round, theirs: Round, forMs: number): Promise<Compared> {
  const roundMs = forMs / ROUNDS / 2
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
  return sideBySide(ratio, `${ours.toFixed(digits)} ms`, `${theirs.toFixed(digits)} ms`)
}

/** Formats two rates. */
export function perSecond({ ours, theirs, ratio }: Compared): Finding {
  return sideBySide(ratio, `${thousands(ours)}/s`, `${thousands(theirs)}/s`)
}

/** Formats the warm rates, with those of the first `firstMs` beside them. */
export function warmAndFirst(warm: Compared, first: Compared, firstMs: number): Finding {
  const { ratio, detail, cells } = perSecond(warm)
  const heading = `first ${firstMs / 1_000} s`
  const cold = `${thousands(first.ours)}/s, ratio ${first.ratio.toFixed(2)}`
  return { ratio, detail: `${detail}; ${heading}: ${cold}`, cells: { ...cells, [heading]: cold } }
}

export function sideBySide(ratio: number, ours: string, theirs: string): Finding {
  const cells = { Holdfast: ours, baseline: theirs, ratio: ratio.toFixed(2) }
  return { ratio, detail: `${ours}, ${theirs}`, cells }
}

export function withNote(finding: Finding, note: string): Finding {
  return { ...finding, detail: `${finding.detail}; ${note}` }
}

/** For a row whose cells say it all. */
export function ofCells(ratio: number, cells: Cells): Finding {
  const each = Object.entries(cells).map(([heading, cell]) => `${heading}: ${cell}`)
  return { ratio, detail: each.join('; '), cells }
}

export function thousands(figure: number): string {
  return Math.round(figure).toLocaleString('en')
}

export function medians(rounds: readonly Compared[]): Compared {
  return {
    ours: median(rounds.map(({ ours }) => ours)),
    theirs: median(rounds.map(({ theirs }) => theirs)),
    ratio: median(rounds.map(({ ratio }) => ratio)),
  }
}

export function median(figures: readonly number[]): number {
  return quantile(figures, 0.5)
}

export function quantile(figures: readonly number[], share: number): number {
  return figures.toSorted((a, b) => a - b)[Math.floor(figures.length * share)] ?? Number.NaN
}
