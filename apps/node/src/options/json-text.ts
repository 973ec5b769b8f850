/** Reads JSON as people type it: with comments, and with a comma after the last entry. */
import { parse, type ValueNode } from '@humanwhocodes/momoa'

/** The content of a file, and its name for messages. */
export interface JsonFile {
  readonly name: string
  readonly text: string
}

/** A short file with very many entries could fill a small heap, or stall a node until it is evicted. Its readers recurse. */
const ENTRIES_MAX = 40_000
const KEYS_MAX = 200
const LENGTH_MAX = 2 * 2 ** 20
const DEPTH_MAX = 32
/** A text, a comment, or a sign of structure. */
const PART = /"(?:[^"\\\n]+|\\.)*"?|\/\/.*|\/\*[\s\S]*?(?:\*\/|$)|[[\]{},:]/g

function sizeFault(text: string): string | undefined {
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
