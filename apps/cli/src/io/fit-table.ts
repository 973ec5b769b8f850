/** Tables that fit the screen width, by shrinking or dropping columns in a given order. */
import stringWidth from 'string-width'
import { shorten } from './fit-text.ts'
import { ENDLESS, type Screen } from './screen.ts'
import { formatTable } from './table.ts'
import type { Paint } from './terminal.ts'

export interface Column<Row> {
  readonly heading: string
  readonly cell: (row: Row) => string
  /** The order in which columns shrink or are dropped: 1 is first. Without it the column is never reduced. */
  readonly turn?: number
  /** If set, the column shrinks down to this width. Otherwise it is dropped. */
  readonly widthMin?: number
  /** True for names. A name is shortened only when no column can be dropped, and then keeps its suffix. */
  readonly keepsEnd?: boolean
  /**
   * Fallbacks for a cell that does not fit, longest first. The column reserves space for the last, up to
   * `widthMin`.
   */
  readonly shortForms?: (row: Row) => readonly string[]
  /** True for a column that only `--wide` shows. */
  readonly isExtra?: boolean
}

interface Filled<Row> extends Column<Row> {
  readonly cells: readonly string[]
  width: number
}

const SPACE = 2

/**
 * The heading, and one string per row. Empty columns are omitted. A first cell that does not fit gets its own
 * line, and in a pipe is never shortened, so that `grep` finds it.
 */
export function fitTable<Row>(
  columns: readonly Column<Row>[],
  rows: readonly Row[],
  { screen, paint }: { readonly screen: Screen; readonly paint: Paint },
): readonly string[] {
  const wanted = columns.filter(({ isExtra }) => screen === ENDLESS || isExtra !== true)
  const filled = wanted.map((column) => fill(column, rows))
  const used = filled.filter(({ cells }) => rows.length === 0 || cells.some((cell) => cell !== ''))
  const kept = narrow(used, screen.columns)
  const shown = rows.map((row, at) =>
    kept.map(({ cells, width, shortForms, keepsEnd }) => {
      const texts = [cells[at] ?? '', ...(shortForms?.(row) ?? [])]
      const text = texts.find((one) => stringWidth(one) <= width) ?? texts.at(-1) ?? ''
      return shorten(text, width, keepsEnd ? 0.5 : 0)
    }),
  )
  const whole = kept[0]?.cells ?? []
  const standsAlone = (row: number): boolean => shown[row]?.[0] !== whole[row]
  const maxWidth = screen.lines === ENDLESS.lines ? ENDLESS.columns : screen.columns
  const cells = shown.map((one, row) => (standsAlone(row) ? one.with(0, '') : one))
  const headings = kept.map(({ heading }) => heading)
  const [heading = '', ...lines] = formatTable(headings, cells, paint.bold).split('\n')
  return [
    heading,
    ...lines.map((line, row) =>
      standsAlone(row) ? `${shorten(whole[row] ?? '', maxWidth, 0.5)}\n${line}` : line,
    ),
  ]
}

function fill<Row>(column: Column<Row>, rows: readonly Row[]): Filled<Row> {
  const cells = rows.map(column.cell)
  const widthOf = (texts: readonly string[]): number =>
    texts.reduce((most, text) => Math.max(most, stringWidth(text)), column.heading.length)
  const { shortForms, widthMin } = column
  const filled = { ...column, cells, width: widthOf(cells) }
  if (shortForms === undefined || widthMin === undefined) return filled
  const needed = widthOf(rows.map((row) => shortForms(row).at(-1) ?? ''))
  return { ...filled, widthMin: Math.min(widthMin, needed) }
}

/** Drops the columns that have to go, and then shortens the others no more than needed. */
function narrow<Row>(columns: readonly Filled<Row>[], maxWidth: number): readonly Filled<Row>[] {
  const kept = new Set(columns)
  const excess = (): number =>
    [...kept].reduce((sum, one) => sum + one.width + SPACE, -SPACE - maxWidth)
  const spare = ({ width, widthMin = width }: Filled<Row>): number => Math.max(0, width - widthMin)
  const byShrinkOrder = columns
    .filter(({ turn }) => turn)
    .toSorted((a, b) => (a.turn ?? 0) - (b.turn ?? 0))
  let saved = 0
  for (const column of byShrinkOrder) {
    if (excess() <= saved) break
    if (column.widthMin === undefined) kept.delete(column)
    else if (column.shortForms !== undefined || !column.keepsEnd) saved += spare(column)
  }
  for (const column of byShrinkOrder) column.width -= Math.min(spare(column), Math.max(0, excess()))
  return [...kept]
}

/** Truncates a table to `lines` lines. `more` builds the last one from the number of omitted rows. */
export function cutTable(
  table: readonly string[],
  lines: number,
  more: (count: number) => string,
): readonly string[] {
  if (heightOf(table) <= lines) return table
  let used = 0
  const over = table.findIndex((row) => {
    used += heightOf([row])
    return used >= lines
  })
  const kept = Math.max(2, over)
  return table.length <= kept ? table : [...table.slice(0, kept), more(table.length - kept)]
}

/** How many lines the rows of a table take. */
export function heightOf(rows: readonly string[]): number {
  return rows.reduce((sum, row) => sum + row.split('\n').length, 0)
}
