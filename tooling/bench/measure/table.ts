import { markdownTable } from 'markdown-table'

/** Rows under their headings; the first column to the left, numbers to the right. */
export function tableOf(headings: readonly string[], rows: readonly (readonly string[])[]): string {
  const align = headings.map((_, column) => (column === 0 ? 'l' : 'r'))
  return `${markdownTable([headings, ...rows], { align })}\n`
}
