/** Reads the tables of a page. */

/** One row of a table: the code in its first cell, and the text of its second cell. */
export interface Row {
  readonly names: readonly string[]
  readonly answer: string
}

export function readRows(page: string): readonly Row[] {
  return [...page.matchAll(/^\|([^|\n]*)\|([^|\n]*)\|/gm)].map(([, names = '', answer = '']) => ({
    names: codeIn(names),
    answer: answer.trim(),
  }))
}

export function codeIn(text: string): readonly string[] {
  return [...text.matchAll(/`([^`]+)`/g)].map(([, code = '']) => code)
}
