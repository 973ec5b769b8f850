import stringWidth from 'string-width'

/** A table with headings. Each column is as wide as its widest cell. */
export function formatTable(
  headings: readonly string[],
  rows: readonly (readonly string[])[],
  paintHeading: (text: string) => string,
): string {
  const widths = headings.map((heading, column) =>
    rows.reduce((most, row) => Math.max(most, stringWidth(row[column] ?? '')), heading.length),
  )
  const line = (cells: readonly string[]): string =>
    cells
      .map(
        (cell, column) => cell + ' '.repeat(Math.max(0, (widths[column] ?? 0) - stringWidth(cell))),
      )
      .join('  ')
      .trimEnd()
  return [paintHeading(line(headings)), ...rows.map(line)].join('\n')
}

/** A length of time for people: `12 ms`, `3.4 s`, `5 min`, `2 h`. */
export function formatMillis(ms: number): string {
  if (ms < 1_000) return `${Math.round(ms)} ms`
  if (ms < 60_000) return `${(ms / 1_000).toFixed(1)} s`
  if (ms < 3_600_000) return `${Math.round(ms / 60_000)} min`
  return `${Math.round(ms / 3_600_000)} h`
}
