/** `--update`: writes a row's figures into the tables of the manual. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { HERE } from './measure/root.ts'
import type { Verdict } from './verdict.ts'

const PAGE = join(HERE, 'apps/docs/reference/performance.md')

const cellsOf = (line = ''): readonly string[] =>
  line
    .split('|')
    .slice(1, -1)
    .map((cell) => cell.trim())

/** Finds the line by the row's name, and each cell by its heading. Returns false if there is nothing to write. */
export function updatePage({ name, cells }: Verdict): boolean {
  const lines = readFileSync(PAGE, 'utf8').split('\n')
  const at = lines.findIndex((line) => line.startsWith(`| \`${name}\` |`))
  if (at < 0 || cells === undefined) return false
  const headings = cellsOf(lines.slice(0, at).findLast((line) => line.startsWith('| row |')))
  const updated = cellsOf(lines[at]).map((old, column) => cells[headings[column] ?? ''] ?? old)
  writeFileSync(PAGE, lines.with(at, `| ${updated.join(' | ')} |`).join('\n'))
  return true
}
