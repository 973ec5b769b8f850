/** Reads JSON as people type it: with comments, and with a comma after the last entry. */
import { parse, type ValueNode } from '@humanwhocodes/momoa'

/** The content of a file, and its name for messages. */
export interface JsonFile {
  readonly name: string
  readonly text: string
}

/** The value with the place of each part, or a sentence that tells the fault. */
export function parseJson({ name, text }: JsonFile): ValueNode | string {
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
