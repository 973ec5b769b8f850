/** Builds validation error messages: which field is wrong, and what to do. */

import type { Check } from './check.ts'
import { defined } from './defined.ts'
import { nearestName } from './nearest-name.ts'
import { isUint8Array } from './realms.ts'
import { type AnyShape, expectationOf, type FieldChecks, fieldsOf, type Shapes } from './shape.ts'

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
    const [first] = fieldErrors(fieldsOf(shape), fields, { in: kind, path: '' })
    return first ?? `${kind}: bad fields`
  }
}

/**
 * One message for each validation error in a call's options; empty when they pass `check`, which must come
 * from `isShape`. `whose` names the call.
 */
export function optionFaults(check: Check, options: unknown, whose: string): readonly string[] {
  if (check(options)) return []
  const fields = expectationOf(check)?.fields
  // The value is not shown: it may be a token in the wrong place.
  if (fields === undefined || !isObject(options))
    return [`the options of ${whose} must be an object`]
  return [...fieldErrors(fields, defined(options), { in: whose, path: '' })]
}

interface FieldLocation {
  /** The name of the enclosing object, for the message. */
  readonly in: string
  /** The path in front of the names of the fields. */
  readonly path: string
}

function* fieldErrors(
  checks: FieldChecks,
  values: Values,
  location: FieldLocation,
): Generator<string> {
  for (const name in values) {
    if (!Object.hasOwn(checks, name)) yield unknownFieldError(name, checks, location)
  }
  for (const [name, check] of Object.entries(checks)) {
    yield* valueErrors(check, values[name], `${location.path}${name}`)
  }
}

function unknownFieldError(
  name: string,
  checks: FieldChecks,
  { in: whole, path }: FieldLocation,
): string {
  const nearest = pathInside(name, checks) ?? nearestName(name, Object.keys(checks))
  const advice = nearest === undefined ? 'leave it out' : `did you mean ${path}${nearest}?`
  return `${path}${shownText(name)}: unknown in ${whole}; ${advice}`
}

/** The path of a field that was given one level too high, such as `listen.port` for `port`. */
function pathInside(name: string, checks: FieldChecks): string | undefined {
  for (const [outer, check] of Object.entries(checks)) {
    if (Object.hasOwn(expectationOf(check)?.fields ?? {}, name)) return `${outer}.${name}`
  }
  return undefined
}

function* valueErrors(check: Check, value: unknown, name: string): Generator<string> {
  if (check(value)) return
  const { expected = 'an object', fields, item, isSecret } = expectationOf(check) ?? {}
  if (fields !== undefined && isObject(value)) {
    yield* fieldErrors(fields, value, { in: name, path: `${name}.` })
  } else if (item !== undefined && Array.isArray(value)) {
    for (const [at, one] of value.entries()) yield* valueErrors(item, one, `${name}[${at}]`)
  } else if (value === undefined) yield `${name} is missing: it must be ${expected}`
  else yield `${name}: ${isSecret ? 'the value' : shown(value)} must be ${expected}`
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
