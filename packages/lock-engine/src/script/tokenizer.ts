import { Fault } from './script-error.ts'

/** A token of an input line. */
export interface TypedWord {
  /** The token without its quotes. */
  readonly text: string
  /** The token's offset in the line, from 0. */
  readonly at: number
  /** The offset in `text` of the first quoted part. Quoted text is never a parameter name. */
  readonly quotedFrom?: number
}

/**
 * Splits a line at white space. Double quotes keep white space, and `\"` and `\\` stand for the character
 * inside them. A `#` at the start of a word begins a comment.
 */
export function splitWords(line: string): readonly TypedWord[] {
  const words: TypedWord[] = []
  let at = 0
  while (at < line.length) {
    if (/\s/.test(line.charAt(at))) {
      at += 1
      continue
    }
    if (line.charAt(at) === '#') return words
    const { word, end } = readToken(line, at)
    words.push(word)
    at = end
  }
  return words
}

function readToken(line: string, at: number): { readonly word: TypedWord; readonly end: number } {
  let text = ''
  let quotedFrom: number | undefined
  let end = at
  while (end < line.length && !/\s/.test(line.charAt(end))) {
    if (line.charAt(end) !== '"') {
      text += line.charAt(end)
      end += 1
      continue
    }
    quotedFrom ??= text.length
    const quoted = /^"((?:[^"\\]|\\.)*)"/.exec(line.slice(end))
    if (quoted === null)
      throw new Fault('a quote is not closed', { word: { text: line.slice(end), at: end } })
    text += (quoted[1] ?? '').replace(/\\(["\\])/g, '$1')
    end += quoted[0].length
  }
  const word = { text, at, ...(quotedFrom === undefined ? {} : { quotedFrom }) }
  return { word, end }
}

/** Quotes a string if necessary, so that it parses as one token. */
export function quoted(text: string): string {
  return /^[^\s"#\\]+$/.test(text) ? text : `"${text.replace(/(["\\])/g, '\\$1')}"`
}
