/** Reads JSON as people type it: with comments, and with a comma after the last entry. */
import { parse, type ValueNode } from '@humanwhocodes/momoa'

/** The content of a file, and its name for messages. */
export interface JsonFile {
  readonly name: string
  readonly text: string
}

/** A short file with very many entries could fill a small heap, or stall a node until it is evicted. Its readers recurse. */
const ENTRIES_MAX = 40_000
const DEPTH_MAX = 32
/** A text, a comment, or a sign of structure. */
const PART = /"(?:[^"\\\n]+|\\.)*"?|\/\/.*|\/\*[\s\S]*?(?:\*\/|$)|[[\]{},]/g

function sizeFault(text: string): string | undefined {
  let [entries, depth] = [0, 0]
  for (const [part] of text.matchAll(PART)) {
    if (part === '[' || part === '{') depth += 1
    else if (part === ']' || part === '}') depth -= 1
    if (part === ',' || part === '[' || part === '{') entries += 1
    if (depth > DEPTH_MAX) return `has more than ${DEPTH_MAX} levels of brackets: check them`
    if (entries > ENTRIES_MAX) return `has more than ${ENTRIES_MAX} entries: shorten it`
  }
  return undefined
}

/** The value with the place of each part, or a sentence that tells the fault. */
export function parseJson({ name, text }: JsonFile): ValueNode | string {
  const excess = sizeFault(text)
  if (excess !== undefined) return `the file ${name} ${excess}`
  try {
    return parse(text, { mode: 'jsonc', allowTrailingCommas: true }).body
  } catch (error) {
    // The parser's own message may show a token that lacks its quotes.
    const { line = 1, column = 1 } = error as { line?: number; column?: number }
    const rules =
      'keys and texts stand in "straight double quotes", with commas between the entries'
    const fault = `is no JSON at line ${line}, column ${column}: ${rules}`
    return `the file ${name} ${text.trim() === '' ? 'is empty' : fault}`
  }
}
