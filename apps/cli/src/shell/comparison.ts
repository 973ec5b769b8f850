import { type Compared, quoted } from '@holdfast/lock-engine/internal/script'
import { formatTable } from '../io/table.ts'

/** The comparison as a table, with a mark at each difference. */
export function formatComparison(compared: readonly Compared[]): string {
  const rows = compared.map(({ word, expected, heard, isMet }) => [
    isMet ? '  ' : '! ',
    word,
    expected === undefined ? '' : quoted(expected),
    heard === undefined ? '' : quoted(heard),
  ])
  return formatTable(['', '', 'expected', 'heard'], rows, (text) => text)
}
