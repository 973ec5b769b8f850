/** Tables that fit the width of the screen. Their columns give way one after the other. */
import stringWidth from 'string-width'
import { shorten } from './fit-text.ts'
import { ENDLESS, type Screen } from './screen.ts'
import { formatTable } from './table.ts'
import type { Paint } from './terminal.ts'

export interface Column<Row> {
  readonly heading: string
  readonly cell: (row: Row) => string
  /** When the column gives way: 1 is first. Without a turn it never does. */
  readonly turn?: number
  /** With this width the column gives way by shortening its cells. Without it the column goes. */
  readonly widthMin?: number
  /** True when the end of a cell tells as much as its beginning, as with the names of locks and hosts. */
  readonly keepsEnd?: boolean
  /** What a cell says when its column has given way. */
  readonly brief?: (row: Row) => string
  /** True for a column that only `--wide` shows. */
  readonly isExtra?: boolean
}

interface Filled<Row> extends Column<Row> {
  readonly cells: readonly string[]
  readonly wholeWidth: number
  width: number
}

const SPACE = 2

/**
 * The heading, and one text for each row. Columns without any content are left out. In a pipe the first cell of a row is
 * never shortened, so that `grep` finds it: a long one gets a line of its own.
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
    kept.map(({ cells, width, wholeWidth, brief, keepsEnd }) => {
      const text = width < wholeWidth && brief !== undefined ? brief(row) : (cells[at] ?? '')
      return shorten(text, width, keepsEnd ? 0.5 : 0)
    }),
  )
  const whole = kept[0]?.cells ?? []
  const standsAlone = (row: number): boolean =>
    screen.lines === ENDLESS.lines && shown[row]?.[0] !== whole[row]
  const cells = shown.map((one, row) => (standsAlone(row) ? one.with(0, '') : one))
  const headings = kept.map(({ heading }) => heading)
  const [heading = '', ...lines] = formatTable(headings, cells, paint.bold).split('\n')
  return [
    heading,
    ...lines.map((line, row) => (standsAlone(row) ? `${whole[row]}\n${line}` : line)),
  ]
}

function fill<Row>(column: Column<Row>, rows: readonly Row[]): Filled<Row> {
  const cells = rows.map(column.cell)
  const width = cells.reduce(
    (most, cell) => Math.max(most, stringWidth(cell)),
    column.heading.length,
  )
  return { ...column, cells, wholeWidth: width, width }
}

/** Drops the columns that have to go, and then shortens the others no more than needed. */
function narrow<Row>(columns: readonly Filled<Row>[], room: number): readonly Filled<Row>[] {
  const kept = new Set(columns)
  const excess = (): number =>
    [...kept].reduce((sum, one) => sum + one.width + SPACE, -SPACE - room)
  const spare = ({ width, widthMin = width }: Filled<Row>): number => Math.max(0, width - widthMin)
  const inTurn = columns
    .filter(({ turn }) => turn)
    .toSorted((a, b) => (a.turn ?? 0) - (b.turn ?? 0))
  let saved = 0
  for (const column of inTurn) {
    if (excess() <= saved) break
    if (column.widthMin === undefined) kept.delete(column)
    else saved += spare(column)
  }
  for (const column of inTurn) column.width -= Math.min(spare(column), Math.max(0, excess()))
  return [...kept]
}

/** Cuts a table to so many lines. `more` makes the last one, from the number of rows that were left out. */
export function cutTable(
  table: readonly string[],
  lines: number,
  more: (count: number) => string,
): readonly string[] {
  if (table.length <= lines) return table
  const kept = Math.max(2, lines - 1)
  return table.length <= kept ? table : [...table.slice(0, kept), more(table.length - kept)]
}
