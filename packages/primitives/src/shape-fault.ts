/** Builds validation error messages: which field is wrong, and what to do. */

import type { Check } from './check.ts'
import { defined } from './defined.ts'
import { nearestName } from './nearest-name.ts'
import { isUint8Array } from './realms.ts'
import { type AnyShape, askedBy, type FieldChecks, fieldsOf, type Shapes } from './shape.ts'

type Values = Readonly<Record<string, unknown>>

/** How many characters of a value are shown. */
const SHOWN_MAX = 64

/**
 * Returns a function that describes a value's first validation error. The value must have failed `isUnion` of
 * these shapes.
 */
export function faultIn<Union extends { readonly kind: string }>(
  shapes: Shapes<Union>,
): (value: Union) => string {
  const variants = new Map(Object.entries<AnyShape>(shapes))
  return (value) => {
    const { kind, ...fields } = value
    const shape = variants.get(kind)
    if (shape === undefined)
      return `kind: ${shown(kind)} must be ${[...variants.keys()].join(' or ')}`
    const [first] = fieldFaults(fieldsOf(shape), fields, { in: kind, path: '' })
    return first ?? `${kind}: bad fields`
  }
}

/**
 * One message for each validation error in a call's options; empty when they pass `check`, which must come
 * from `isShape`. `whose` names the call.
 */
export function optionFaults(check: Check, options: unknown, whose: string): readonly string[] {
  if (check(options)) return []
  const fields = askedBy(check)?.fields
  // The value is not shown: it may be a token in the wrong place.
  if (fields === undefined || !isObject(options))
    return [`the options of ${whose} must be an object`]
  return [...fieldFaults(fields, defined(options), { in: whose, path: '' })]
}

interface Place {
  /** The name of the enclosing object, for the message. */
  readonly in: string
  /** The path in front of the names of the fields. */
  readonly path: string
}

function* fieldFaults(checks: FieldChecks, values: Values, place: Place): Generator<string> {
  for (const name in values) {
    if (!Object.hasOwn(checks, name)) yield unknownFault(name, checks, place)
  }
  for (const [name, check] of Object.entries(checks)) {
    yield* valueFaults(check, values[name], `${place.path}${name}`)
  }
}

function unknownFault(name: string, checks: FieldChecks, { in: whole, path }: Place): string {
  const nearest = pathInside(name, checks) ?? nearestName(name, Object.keys(checks))
  const advice = nearest === undefined ? 'leave it out' : `did you mean ${path}${nearest}?`
  return `${path}${shownText(name)}: unknown in ${whole}; ${advice}`
}

/** The path of a field that was given one level too high, such as `listen.port` for `port`. */
function pathInside(name: string, checks: FieldChecks): string | undefined {
  for (const [outer, check] of Object.entries(checks)) {
    if (Object.hasOwn(askedBy(check)?.fields ?? {}, name)) return `${outer}.${name}`
  }
  return undefined
}

function* valueFaults(check: Check, value: unknown, name: string): Generator<string> {
  if (check(value)) return
  const { words = 'an object', fields, item, isSecret } = askedBy(check) ?? {}
  if (fields !== undefined && isObject(value)) {
    yield* fieldFaults(fields, value, { in: name, path: `${name}.` })
  } else if (item !== undefined && Array.isArray(value)) {
    for (const [at, one] of value.entries()) yield* valueFaults(item, one, `${name}[${at}]`)
  } else if (value === undefined) yield `${name} is missing: it must be ${words}`
  else yield `${name}: ${isSecret ? 'the value' : shown(value)} must be ${words}`
}

function isObject(value: unknown): value is Values {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}

function shown(value: unknown): string {
  if (typeof value === 'string') return JSON.stringify(shownText(value))
  if (Array.isArray(value)) return 'a list'
  if (isUint8Array(value)) return `${value.length} bytes`
  if (typeof value === 'object' && value !== null) return 'an object'
  return typeof value === 'function' || typeof value === 'symbol' ? `a ${typeof value}` : `${value}`
}

/**
 * A text that is safe to show. Reasons go to terminals and over connections, so they have no control characters
 * and a limited length.
 */
function shownText(text: string): string {
  const plain = text.replace(/\p{C}/gu, '?')
  return plain.length <= SHOWN_MAX ? plain : `${plain.slice(0, SHOWN_MAX).toWellFormed()}...`
}
