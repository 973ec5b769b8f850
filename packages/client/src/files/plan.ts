/**
 * Works out how a call changes the pieces of an owner. A *piece* is one lock of the engine. Pieces do not overlap, and two
 * neighbours differ in their modes. So each piece is one range of `held`, as the kernel would list it.
 */
import type { LockRange } from '@holdfast/session/internal'
import type { FileLockMode, Span } from './byte-range.ts'

/** What becomes of the pieces around a range. */
export interface Plan<Piece> {
  /** The range of the call, with the pieces of its mode that it touches. Absent for an unlock. */
  readonly merged: Span | undefined
  /** The pieces that lie within that range. */
  readonly covered: readonly Piece[]
  /** The pieces that reach out of it, and the part that each one keeps. */
  readonly cut: readonly { readonly piece: Piece; readonly kept: Span }[]
  /** The second part of a piece that reaches out on both sides. Then that is the only piece of the plan. */
  readonly tail: Span | undefined
}

/** `around`: the pieces that overlap the range or touch it, in order. Without a mode the call is an unlock. */
export function planChange<Piece extends Span>(
  around: readonly Piece[],
  range: LockRange,
  mode: FileLockMode | undefined,
): Plan<Piece> {
  const [first, last] = [around[0], around.at(-1)]
  const start =
    first && first.mode === mode && first.start < range.start ? first.start : range.start
  const end = last && last.mode === mode && last.end > range.end ? last.end : range.end
  const covered: Piece[] = []
  const cut: { piece: Piece; kept: Span }[] = []
  let tail: Span | undefined
  for (const piece of around) {
    if (piece.end < start || piece.start > end) continue
    const [before, behind] = partsOutside(piece, { start, end })
    const kept = before ?? behind
    if (kept === undefined) covered.push(piece)
    else cut.push({ piece, kept })
    if (before !== undefined) tail = behind
  }
  return { merged: mode && { mode, start, end }, covered, cut, tail }
}

function partsOutside(
  { mode, start, end }: Span,
  range: LockRange,
): readonly [Span | undefined, Span | undefined] {
  return [
    start < range.start ? { mode, start, end: range.start - 1n } : undefined,
    end > range.end ? { mode, start: range.end + 1n, end } : undefined,
  ]
}

/** True when the lock of `from` loses nothing by becoming `to`. */
export function onlyGains(from: Span, to: Span): boolean {
  const keepsMode = from.mode === 'read' || to.mode === 'write'
  return keepsMode && to.start <= from.start && from.end <= to.end
}
