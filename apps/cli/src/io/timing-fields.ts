/** The standard names of timing fields, which `holdfast timing` takes beside those of the option `timing`. */
import { usageError } from './exit-code.ts'

/** Nodes read, store and report the names on the right. */
export const TIMING_FIELDS: ReadonlyMap<string, string> = new Map([
  ['leaseDurationMs', 'promiseMs'],
  ['failureTimeoutMs', 'suspectMs'],
  ['maxClockDrift', 'rho'],
  ['safetyMarginMs', 'guardMs'],
  ['metadataIntervalMs', 'notesMs'],
])

/** Translates the arguments of `holdfast timing` for a node. */
export function withNodeFields(words: readonly string[]): readonly string[] {
  const givenFor = (field: string): string | undefined =>
    words.findLast((word) => word.startsWith(`${field}=`))?.slice(field.length + 1)
  return words.flatMap((word) => {
    const [, name = '', value] = /^(\w+)=(.*)$/.exec(word) ?? []
    const old = TIMING_FIELDS.get(name)
    if (old === undefined) return word
    if (givenFor(old) === undefined) return `${old}=${value}`
    if (Number(givenFor(old)) !== Number(value))
      throw usageError(`${name} and ${old} are the same field, and differ: give only one`)
    return []
  })
}

/** Translates a message about a timing back, for the fields that `words` give by their standard names. */
export function withTypedFields(message: string, words: readonly string[]): string {
  const typed = words.map((word) => word.replace(/=.*/, ''))
  const names = new Map(typed.map((name) => [TIMING_FIELDS.get(name), name]))
  return message.replace(/\w+/g, (word) => names.get(word) ?? word)
}
