/** Parses the configuration file. */
import { evaluate, traverse, type ValueNode } from '@humanwhocodes/momoa'
import { type JsonFile, parseJson } from '../options/json-text.ts'

/** A key of the file and its value. `location` is for error messages. */
export interface Entry {
  readonly key: string
  readonly value: unknown
  readonly location: string
}

/** Collects validation messages. Errors (`faults`) prevent startup; warnings do not. */
export interface Diagnostics {
  readonly faults: string[]
  readonly warnings: string[]
}

/** The key as it is compared: `dataDir`, `data-dir` and `DATA_DIR` are the same. */
export function normalizeKey(key: string): string {
  return key.replace(/[\s_-]/g, '').toLowerCase()
}

/** The entries in the order of the file. `undefined` when the file is no JSON object. */
export function readEntries(
  file: JsonFile,
  diagnostics: Diagnostics,
): readonly Entry[] | undefined {
  const body = parseJson(file)
  if (typeof body === 'string' || body.type !== 'Object') {
    const noObject = `the file ${file.name} must hold one JSON object`
    diagnostics.faults.push(typeof body === 'string' ? body : noObject)
    return undefined
  }
  const entriesOf = (node: ValueNode): readonly Entry[] =>
    (node.type === 'Object' ? node.members : []).map(({ name, value, loc }) => ({
      key: name.type === 'String' ? name.value : name.name,
      value: evaluate(value),
      location: `line ${loc.start.line} of the file ${file.name}`,
    }))
  traverse(body, {
    enter(node) {
      const seen = new Set<string>()
      for (const { key, location } of entriesOf(node as ValueNode)) {
        const warning = `${key}: given again in ${location}; the last one counts`
        if (seen.has(normalizeKey(key))) diagnostics.warnings.push(warning)
        seen.add(normalizeKey(key))
      }
    },
  })
  return entriesOf(body)
}
