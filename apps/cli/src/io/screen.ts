/** The size available for a command's output. */

export interface Screen {
  readonly columns: number
  /** Infinite for a pipe or a file, whose reader must get every row. */
  readonly lines: number
}

/** The screen of `--wide`. */
export const ENDLESS: Screen = {
  columns: Number.POSITIVE_INFINITY,
  lines: Number.POSITIVE_INFINITY,
}

/** The size of the terminal. Without one, `COLUMNS` and `LINES` count. */
export function screenOf(
  { isTTY, columns, rows }: Partial<Pick<NodeJS.WriteStream, 'isTTY' | 'columns' | 'rows'>>,
  environment: Readonly<Record<string, string | undefined>>,
): Screen {
  const size = (...given: readonly unknown[]): number | undefined =>
    given.map(Number).find((number) => Number.isInteger(number) && number > 0)
  return {
    columns: size(columns, environment['COLUMNS']) ?? 80,
    lines: size(rows, environment['LINES']) ?? (isTTY === true ? 24 : ENDLESS.lines),
  }
}
