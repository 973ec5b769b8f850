/** `--update`: writes a row's figures into the tables of the manual. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { HERE } from './measure/root.ts'
import type { Verdict } from './verdict.ts'

const PAGES = [
  'apps/docs/reference/performance.md',
  'apps/docs/reference/recovery-times.md',
  'README.md',
]

const cellsOf = (line = ''): readonly string[] =>
  line
    .split('|')
    .slice(1, -1)
    .map((cell) => cell.trim())

/** Returns false if no page has taken the figures. */
export function updatePages(verdict: Verdict): boolean {
  return PAGES.map((page) => updatePage(join(HERE, page), verdict)).includes(true)
}

/** Finds the line by the row's name, and each cell by its heading. */
function updatePage(page: string, { name, cells }: Verdict): boolean {
  const lines = readFileSync(page, 'utf8').split('\n')
  const at = lines.findIndex((line) => line.startsWith(`| \`${name}\` |`))
  if (at < 0 || cells === undefined) return false
  const headings = cellsOf(lines.slice(0, at).findLast((line) => line.startsWith('| row |')))
  const updated = cellsOf(lines[at]).map((old, column) => cells[headings[column] ?? ''] ?? old)
  writeFileSync(page, lines.with(at, `| ${updated.join(' | ')} |`).join('\n'))
  return true
}
