/** Parses JSON with comments and trailing commas (JSONC). */
import { parse, type ValueNode } from '@humanwhocodes/momoa'

/** The content of a file, and its name for messages. */
export interface JsonFile {
  readonly name: string
  readonly text: string
}

/**
 * Size limits. A short file with very many entries could exhaust a small heap, or stall the node until it is
 * evicted. Depth is limited because parsing recurses.
 */
const ENTRIES_MAX = 40_000
const KEYS_MAX = 200
const LENGTH_MAX = 2 * 2 ** 20
const DEPTH_MAX = 32
/** Matches a string, a comment or a structural character. */
const PART = /"(?:[^"\\\n]+|\\.)*"?|\/\/.*|\/\*[\s\S]*?(?:\*\/|$)|[[\]{},:]/g

function sizeError(text: string): string | undefined {
  if (text.length > LENGTH_MAX) return 'is larger than 2 MiB: shorten it'
  let entries = 0
  /** For each open bracket, how many keys it has. */
  const open: number[] = []
  for (const [part] of text.matchAll(PART)) {
    if (part === '[' || part === '{') open.push(0)
    else if (part === ']' || part === '}') open.pop()
    else if (part === ':') open.push((open.pop() ?? 0) + 1)
    if (',[{'.includes(part)) entries += 1
    const excess = excessOf(entries, open)
    if (excess !== undefined) return `has more than ${excess}`
  }
  return undefined
}

function excessOf(entries: number, open: readonly number[]): string | undefined {
  if (open.length > DEPTH_MAX) return `${DEPTH_MAX} levels of brackets: check them`
  if (Number(open.at(-1)) > KEYS_MAX) return `${KEYS_MAX} keys in one object: remove some`
  return entries > ENTRIES_MAX ? `${ENTRIES_MAX} entries: shorten it` : undefined
}

/** Returns the syntax tree with source locations, or an error message. */
export function parseJson({ name, text }: JsonFile): ValueNode | string {
  const excess = sizeError(text)
  if (excess !== undefined) return `the file ${name} ${excess}`
  try {
    return parse(text, { mode: 'jsonc', allowTrailingCommas: true }).body
  } catch (error) {
    // Do not use the parser's message: it could leak an unquoted access token.
    const { line = 1, column = 1 } = error as { line?: number; column?: number }
    const rules =
      'keys and texts stand in "straight double quotes", with commas between the entries'
    const problem = `is no JSON at line ${line}, column ${column}: ${rules}`
    return `the file ${name} ${text.trim() === '' ? 'is empty' : problem}`
  }
}
