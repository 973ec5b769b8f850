/** The standard names of timing fields, which `holdfast timing` takes beside those of the option `timing`. */
import { readMillis, readWhole } from '@holdfast/primitives/internal'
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
export function withNodeFields(typed: readonly string[]): readonly string[] {
  const words = typed.map(withNumber)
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

/** A node reads only plain numbers. */
function withNumber(word: string): string {
  const [, name, text = ''] = /^(\w+)=(.*)$/s.exec(word) ?? []
  if (name === undefined || (text.trim() !== '' && !Number.isNaN(Number(text)))) return word
  const isTime = name.endsWith('Ms')
  const ms = isTime ? (readWhole(text) ?? readMillis(text, 'none')) : undefined
  if (ms !== undefined) return `${name}=${ms}`
  const wanted = isTime ? 'no length of time: write 5000, 5s or 500ms' : 'no number'
  throw usageError(`${name} "${text}" is ${wanted}`)
}

/** Translates a message about a timing back, for the fields that `words` give by their standard names. */
export function withTypedFields(message: string, words: readonly string[]): string {
  const typed = words.map((word) => word.replace(/=.*/, ''))
  const names = new Map(typed.map((name) => [TIMING_FIELDS.get(name), name]))
  return message.replace(/\w+/g, (word) => names.get(word) ?? word)
}
