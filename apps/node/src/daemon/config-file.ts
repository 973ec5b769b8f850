/** Reads the file of settings: JSON as people type it, with comments and with a comma after the last key. */
import { evaluate, parse, traverse, type ValueNode } from '@humanwhocodes/momoa'

export interface ConfigFile {
  readonly name: string
  readonly text: string
}

/** A key of the file, with its value. `place` is for messages. */
export interface Entry {
  readonly key: string
  readonly value: unknown
  readonly place: string
}

/** Where the reader puts its sentences. A fault keeps the node from starting, and a warning does not. */
export interface Remarks {
  readonly faults: string[]
  readonly warnings: string[]
}

/** The key as it is compared: `dataDir`, `data-dir` and `DATA_DIR` are the same. */
export function plainKey(key: string): string {
  return key.replace(/[\s_-]/g, '').toLowerCase()
}

/** The entries in the order of the file. `undefined` when the file is no JSON object. */
export function readEntries(file: ConfigFile, remarks: Remarks): readonly Entry[] | undefined {
  const body = parseBody(file, remarks)
  if (body === undefined) return undefined
  if (body.type !== 'Object') {
    remarks.faults.push(`the file ${file.name} must hold one JSON object`)
    return undefined
  }
  const entriesOf = (node: ValueNode): readonly Entry[] =>
    (node.type === 'Object' ? node.members : []).map(({ name, value, loc }) => ({
      key: name.type === 'String' ? name.value : name.name,
      value: evaluate(value),
      place: `line ${loc.start.line} of the file ${file.name}`,
    }))
  traverse(body, {
    enter(node) {
      const seen = new Set<string>()
      for (const { key, place } of entriesOf(node as ValueNode)) {
        const warning = `${key}: given again in ${place}; the last one counts`
        if (seen.has(plainKey(key))) remarks.warnings.push(warning)
        seen.add(plainKey(key))
      }
    },
  })
  return entriesOf(body)
}

function parseBody({ name, text }: ConfigFile, { faults }: Remarks): ValueNode | undefined {
  try {
    return parse(text, { mode: 'jsonc', allowTrailingCommas: true }).body
  } catch (error) {
    // The parser's own message may show a token that lacks its quotes.
    const { line = 1, column = 1 } = error as { line?: number; column?: number }
    const rules =
      'keys and texts stand in "straight double quotes", with commas between the entries'
    const fault = `is no JSON at line ${line}, column ${column}: ${rules}`
    faults.push(`the file ${name} ${text.trim() === '' ? 'is empty' : fault}`)
    return undefined
  }
}
