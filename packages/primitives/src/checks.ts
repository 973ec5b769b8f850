/** Checks of messages and options, and the sentences for what they refuse. */

import { defined } from './defined.ts'
import { nearestName } from './nearest-name.ts'
import { isUint8Array } from './realms.ts'

/**
 * A validator for untrusted input. It returns a boolean, and allocates nothing. `shape.ts` composes these
 * into checks of whole messages. `Value` is the type of the values that it accepts.
 */
export interface Check<Value = unknown> {
  (value: unknown): boolean
  /** Never set. The compiler compares this type with that of the field which the check is for. */
  readonly accepts?: Value
}

/** Accepts a string up to a length, in UTF-16 units. */
export const isText =
  (lengthMax: number): Check<string> =>
  (value) =>
    typeof value === 'string' && value.length <= lengthMax

/** A whole number from 0 to `max` (default 2^53 - 1). */
export const isUint =
  (max: number = Number.MAX_SAFE_INTEGER): Check<number> =>
  (value) =>
    typeof value === 'number' && Number.isSafeInteger(value) && value >= 0 && value <= max

/** Accepts `true` and `false`. */
export const isFlag: Check<boolean> = (value) => typeof value === 'boolean'

/** Accepts bytes up to a length. */
export const isBytes =
  (lengthMax: number): Check<Uint8Array> =>
  (value) =>
    isUint8Array(value) && value.length <= lengthMax

/** Accepts a `bigint` from 0 to 2^63 - 1. */
export const isToken: Check<bigint> = (value) =>
  typeof value === 'bigint' && BigInt.asUintN(63, value) === value

/** Accepts the allowed values. */
export const isOneOf =
  <const Value>(allowed: readonly Value[]): Check<Value> =>
  (value) =>
    allowed.includes(value as Value)

/** Accepts `undefined`, and what `check` accepts. */
export const isOptional =
  <Value>(check: Check<Value>): Check<Value | undefined> =>
  (value) =>
    value === undefined || check(value)

/** Accepts a list up to a length, when `check` accepts each of its items. `every` alone would skip a hole. */
export const isListOf =
  <Value>(check: Check<Value>, lengthMax: number): Check<Value[]> =>
  (value) =>
    Array.isArray(value) &&
    value.length <= lengthMax &&
    !value.includes(undefined) &&
    value.every(check)

/** An object with exactly these fields. A field may be absent if its check accepts `undefined`. */
export function isRecordOf(fields: Readonly<Record<string, Check>>): Check {
  return withFields(fields, false)
}

/**
 * An object with at least these fields. For messages of other releases, which may have fields that this one
 * does not know.
 */
export function hasFields(fields: Readonly<Record<string, Check>>): Check {
  return withFields(fields, true)
}

function withFields(fields: Readonly<Record<string, Check>>, mayHaveMore: boolean): Check {
  const known = new Map(
    Object.entries(fields).map(([key, check]) => [
      key,
      { key, check, isNeeded: !check(undefined) },
    ]),
  )
  const needed = [...known.values()].filter(({ isNeeded }) => isNeeded).length
  /** The fields of the last record, in its order. The next record mostly has the same, which saves the lookups. */
  const recent = [...known.values()]
  const fieldAt = (at: number, key: string) => {
    if (recent[at]?.key === key) return recent[at]
    const field = known.get(key)
    if (field !== undefined) recent[at] = field
    return field
  }
  return (value) => {
    if (typeof value !== 'object' || value === null || Array.isArray(value)) return false
    const record = value as Readonly<Record<string, unknown>>
    // Only the present fields are checked, because a message has far fewer fields than it may have.
    let missing = needed
    let at = 0
    for (const key in record) {
      const field = fieldAt(at, key)
      if (field === undefined && mayHaveMore) continue
      if (!field?.check(record[key])) return false
      if (field.isNeeded) missing -= 1
      at += 1
    }
    return missing === 0
  }
}

/** A union whose variants differ by `kind`. */
export function isVariantOf(variants: Readonly<Record<string, Check>>): Check {
  const table = new Map(Object.entries(variants))
  return (value) => {
    if (typeof value !== 'object' || value === null) return false
    const check = table.get((value as { kind?: unknown }).kind as string)
    return check?.(value) ?? false
  }
}

/** Builds validation error messages: which field is wrong, and what to do. */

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

/**
 * Builds the checks of whole records, such as messages. The compiler compares each check with the type of its record.
 * So a check with a missing, unknown or wrongly typed field does not compile.
 */

type OptionalKey<Type> = keyof {
  [Key in keyof Type as Partial<Pick<Type, Key>> extends Pick<Type, Key> ? Key : never]: true
}

type Fields<Type, Keys> = { readonly [Key in Keys & keyof Type]: Check<Type[Key]> }
type Required<Type> = Fields<Type, Exclude<keyof Type, OptionalKey<Type>>>
type Optional<Type> = Fields<Type, OptionalKey<Type>>

/** The fields of one variant: the required ones and the optional ones. */
export type Shape<Type> = readonly [required: Required<Type>, optional: Optional<Type>]

type Variant<Union extends { readonly kind: string }, Kind> = Omit<
  Extract<Union, { readonly kind: Kind }>,
  'kind'
>

/** The shape of each variant of a union, by its `kind`. */
export type Shapes<Union extends { readonly kind: string }> = {
  readonly [Kind in Union['kind']]: Shape<Variant<Union, Kind>>
}

/** Checks by field name. A field is optional if its check accepts `undefined`. */
export type FieldChecks = Readonly<Record<string, Check>>

/** The shape of any type. */
export type AnyShape = readonly [required: FieldChecks, optional: FieldChecks]

/** What a check expects, for error messages. */
interface Expectation {
  /** The phrase that follows "must be". */
  readonly expected?: string
  /** The checks of the fields of an object. */
  readonly fields?: FieldChecks
  /** The check of each item of a list. */
  readonly item?: Check
  /** True when no message may show the value. */
  readonly isSecret?: boolean
}

const expectations = new WeakMap<Check, Expectation>()

export function expectationOf(check: Check): Expectation | undefined {
  return expectations.get(check)
}

/** Attaches a description of the expected value to a check. */
export function worded<Value = never>(expected: string, check: Check<Value>): Check<Value> {
  // The description goes on a copy, because the same check may have a different one elsewhere.
  const own: Check<Value> = (value) => check(value)
  expectations.set(own, { expected })
  return own
}

/** The check, for a value that no message may show, such as a token. */
export function secret<Value>(check: Check<Value>): Check<Value> {
  const own: Check<Value> = (value) => check(value)
  expectations.set(own, { ...expectations.get(check), isSecret: true })
  return own
}

/** The checks of all fields of a shape, the optional ones included. */
function fieldsOf([required, optional]: AnyShape): FieldChecks {
  return { ...required, ...mapFields(optional, isAbsentOr) }
}

/** An object with exactly these fields. */
export function isShape<Type>(required: Required<Type>, optional: Optional<Type>): Check<Type> {
  const fields = fieldsOf([required, optional])
  const check = isRecordOf(fields)
  expectations.set(check, { fields })
  return check as Check<Type>
}

/** A list of any length, whose errors name the invalid item. For options only: a message needs `isListOf`. */
export function isEach<Value>(item: Check<Value>): Check<Value[]> {
  const check: Check<Value[]> = (value) => Array.isArray(value) && Array.from(value).every(item)
  expectations.set(check, { expected: 'a list', item })
  return check
}

/**
 * An object with at least these fields. For messages of other releases, which may have fields that this one
 * does not know.
 */
export function hasShape<Type>(required: Required<Type>, optional: Optional<Type>): Check<Type> {
  return hasFields(fieldsOf([required, optional])) as Check<Type>
}

/** A union whose variants differ by `kind`, each with exactly its fields. */
export function isUnion<Union extends { readonly kind: string }>(
  shapes: Shapes<Union>,
): Check<Union> {
  return unionOf(shapes, isRecordOf) as Check<Union>
}

/** The same for messages of other releases, as with `hasShape`. */
export function isOpenUnion<Union extends { readonly kind: string }>(
  shapes: Shapes<Union>,
): Check<Union> {
  return unionOf(shapes, hasFields) as Check<Union>
}

function unionOf(
  shapes: Readonly<Record<string, AnyShape>>,
  withFields: (fields: FieldChecks) => Check,
): Check {
  // `isVariantOf` has checked the kind already.
  const kind: Check = () => true
  return isVariantOf(mapFields(shapes, (shape) => withFields({ kind, ...fieldsOf(shape) })))
}

/** A check for a union of string literals. */
export function isWord<Word extends string>(expected: Readonly<Record<Word, true>>): Check<Word> {
  const list = Object.keys(expected) as Word[]
  return worded(list.join(' or '), isOneOf(list))
}

function isAbsentOr(check: Check): Check {
  const either = isOptional(check)
  const expected = expectations.get(check)
  if (expected !== undefined) expectations.set(either, expected)
  return either
}

function mapFields<Field, Result>(
  fields: Readonly<Record<string, Field>>,
  map: (field: Field) => Result,
): Record<string, Result> {
  return Object.fromEntries(Object.entries(fields).map(([key, field]) => [key, map(field)]))
}

/**
 * Checks for the options that programs give. Each check describes the right value, for the error text of
 * `optionFaults`.
 */

/** The checks of common options, by the type of their value. */
export const option: {
  readonly flag: Check<boolean>
  readonly text: Check<string>
  readonly millis: Check<number>
  readonly limit: Check<number>
  /** Accepts any function, because no check can see its parameters. */
  readonly callback: Check<never>
  readonly pem: Check<never>
  /** Accepts a whole number in this range, both ends included. */
  whole(least: number, most: number): Check<number>
} = {
  flag: worded('true or false', isFlag),
  text: worded('a text', (value) => typeof value === 'string'),
  millis: worded('a number of ms, 0 or more', isAmount),
  limit: worded('a number, 0 or more', isAmount),
  callback: worded('a function', (value) => typeof value === 'function'),
  pem: worded(
    'a text or bytes in PEM',
    // In a test environment such as Jest, a `Buffer` is no instance of the environment's `Uint8Array`.
    (value) => typeof value === 'string' || ArrayBuffer.isView(value),
  ),
  whole: (least, most) =>
    worded(
      `a whole number from ${least} to ${most}`,
      (value) => Number.isInteger(value) && Number(value) >= least && Number(value) <= most,
    ),
}

/** Infinity stands for no limit. */
function isAmount(value: unknown): boolean {
  return typeof value === 'number' && value >= 0
}
