/**
 * Builds the checks of whole records, such as messages. The compiler compares each check with the type of its record.
 * So a check with a missing, unknown or wrongly typed field does not compile.
 */
import { type Check, hasFields, isOneOf, isOptional, isRecordOf, isVariantOf } from './check.ts'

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
export function fieldsOf([required, optional]: AnyShape): FieldChecks {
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
