/** Shortens or wraps a string to a display width. */
import stringWidth from 'string-width'
import type { Screen } from './screen.ts'

/** The ellipsis that replaces omitted text. */
export const GAP = '…'

/** Shortens a string to `width`. `tail` is the fraction of the width given to its end, 0 to 1. */
export function shorten(text: string, width: number, tail: number): string {
  if (stringWidth(text) <= width) return text
  const letters = Array.from(new Intl.Segmenter().segment(text), ({ segment }) => segment)
  const end = within(letters.toReversed(), Math.floor((width - 1) * tail))
    .toReversed()
    .join('')
  return `${within(letters, width - 1 - stringWidth(end)).join('')}${GAP}${end}`
}

function within(letters: readonly string[], width: number): readonly string[] {
  let used = 0
  const over = letters.findIndex((letter) => {
    used += stringWidth(letter)
    return used > width
  })
  return over < 0 ? letters : letters.slice(0, over)
}

/** A space at which a line may break: not between a number and its unit, nor after `(pid`. */
const BREAK = /(?<=\S)(?<!\(pid) (?!(?:ms|s|min|h)\b(?<=\d \w+))/

/** Breaks a line between its words. Further lines are indented, and a word that fits no line stays whole. */
export function wrap(line: string, { columns }: Pick<Screen, 'columns'>): readonly string[] {
  const indent = line.startsWith(' ') ? '    ' : '  '
  const lines: string[] = []
  for (const word of line.split(BREAK)) {
    const longer = `${lines.at(-1)} ${word}`
    if (lines.length === 0) lines.push(word)
    else if (stringWidth(longer) <= columns) lines[lines.length - 1] = longer
    else lines.push(indent + word)
  }
  return lines
}
