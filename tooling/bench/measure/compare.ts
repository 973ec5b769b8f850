import type { Cells, Finding } from './row.ts'

/** Runs one side for one round and returns its figure, such as lock/unlock pairs per second. */
export type Round = (forMs: number) => Promise<number>

export interface Compared {
  readonly ours: number
  readonly theirs: number
  /** Holdfast's figure as a multiple of the other one. */
  readonly ratio: number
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
