/** Parses one line from a program. Error messages never quote a value, because it may be an access token. */
import { messageOf, nearestName } from '@holdfast/primitives/internal'
import { nameOfBytes, nameOfText } from '@holdfast/session'
import type { LockRange } from '@holdfast/session/internal'
import { FORMS, type Form, isCount } from './fields.ts'
import { type CallLine, PROTOCOL_VERSION, type ProgramLine } from './types.ts'

type Fields = Record<string, unknown>

const KEY_SHOWN_MAX = 20
const KINDS = [...FORMS.keys()].join(', ')
/** Fields that are converted or renumbered for the session, instead of being passed through. */
const TRANSLATED_FIELDS: ReadonlySet<string> = new Set(
  'kind call lock parent holds inferred scoped space spaceHex name nameHex start end value'.split(
    ' ',
  ),
)

/** Never throws: a line that the agent cannot use has the kind `wrong`. */
export function readLine(text: string): ProgramLine {
  const given = objectIn(text)
  if (given === undefined) return { kind: 'wrong', reason: 'a line must be one JSON object' }
  try {
    return lineOf(given)
  } catch (error) {
    const [call, lock] = [given['call'], given['lock']].map((one) =>
      isCount(one) ? one : undefined,
    )
    return { kind: 'wrong', reason: messageOf(error), call, lock }
  }
}

function objectIn(text: string): Fields | undefined {
  try {
    const value: unknown = JSON.parse(text)
    const isObject = typeof value === 'object' && value !== null && !Array.isArray(value)
    return isObject ? (value as Fields) : undefined
  } catch {
    return undefined
  }
}

function lineOf(given: Fields): ProgramLine {
  const { kind, version } = given
  const form = FORMS.get(kind)
  if (form === undefined) throw new TypeError(`the kind must be one of ${KINDS}`)
  if (kind === 'hello' && version !== PROTOCOL_VERSION)
    throw new TypeError(`a hello needs "version": ${PROTOCOL_VERSION}, the only one of this agent`)
  const fields = checked(given, form)
  return form.fields.has('call') ? callOf(fields, form) : (fields as unknown as ProgramLine)
}

/** The fields without those that are `null`. */
function checked(given: Fields, form: Form): Fields {
  const fields: Fields = {}
  for (const key in given) {
    const [value, field] = [given[key], form.fields.get(key)]
    if (value === null) continue
    if (field === undefined) throw new TypeError(unknownField(key, `${given['kind']}`, form))
    if (!field.is(value)) throw new TypeError(`${key} must be ${field.expected}`)
    fields[key] = value
  }
  for (const key of form.needs)
    if (fields[key] === undefined) throw new TypeError(`${given['kind']} needs the field ${key}`)
  return fields
}

function unknownField(key: string, kind: string, { fields }: Form): string {
  if (key.length > KEY_SHOWN_MAX) return `${kind} has no field with such a long name`
  const nearest = nearestName(key, [...fields.keys()])
  return `${kind} has no field ${JSON.stringify(key)}${nearest ? `: did you mean ${nearest}?` : ''}`
}

function callOf(fields: Fields, form: Form): CallLine {
  const { kind, call, lock, parent } = fields as unknown as CallLine
  const [space, name] = [nameIn(fields, 'space', 'spaceHex'), nameIn(fields, 'name', 'nameHex')]
  if (name === undefined && form.fields.has('name'))
    throw new TypeError(`${kind} needs the field name, or nameHex`)
  const params: Fields = {}
  for (const key in fields) if (!TRANSLATED_FIELDS.has(key)) params[key] = fields[key]
  if (fields['value'] !== undefined) params['value'] = Uint8Array.fromHex(fields['value'] as string)
  if ((fields['start'] ?? fields['end']) !== undefined) params['range'] = rangeIn(fields)
  const holds = (fields['holds'] as string | undefined)?.match(/\d+/g)?.map(Number)
  return {
    kind,
    call,
    lock,
    parent,
    holds,
    isInferred: fields['inferred'] as boolean | undefined,
    isScoped: fields['scoped'] as boolean | undefined,
    space,
    name,
    params,
  }
}

function nameIn(fields: Fields, textKey: string, hexKey: string): string | undefined {
  const [text, hex] = [fields[textKey], fields[hexKey]] as readonly (string | undefined)[]
  if (hex === undefined) return text === undefined ? undefined : nameOfText(text)
  if (text !== undefined) throw new TypeError(`give ${textKey} or ${hexKey}, not both`)
  return nameOfBytes(Uint8Array.fromHex(hex))
}

function rangeIn({ start, end }: Fields): LockRange {
  if (start === undefined || end === undefined) throw new TypeError('a range needs start and end')
  return { start: BigInt(start as string), end: BigInt(end as string) }
}
