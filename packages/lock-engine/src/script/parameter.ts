import type { Names } from './names.ts'
import { Fault, type SourceToken } from './script-error.ts'
import type { Kind } from './value-types.ts'

/** A parameter of a script command: its name and value type. */
export interface Word<Value> {
  readonly word: string
  readonly kind: Kind<Value>
  /** The description, for help and the table in the documentation. */
  readonly about: string
  /** The position of a positional parameter, from 1. */
  readonly place?: number
  /** The default value. A positional parameter without one is required. */
  readonly fallback?: (names: Names) => Value
  /** True for an optional positional parameter. */
  readonly isOptional?: boolean
  /** True for a named parameter that is required when others of its group are given. */
  readonly isNeeded?: boolean
}

/** An optional named parameter. */
export function named<Value>(word: string, kind: Kind<Value>, about: string): Word<Value> {
  return { word, kind, about }
}

/** The parameters of a field that is an object. */
export interface Group<Value> {
  readonly fields: Fields<Value>
  /** True if the field is omitted when none of its parameters is given. Otherwise it is always present. */
  readonly isOptional: boolean
}

/**
 * A parameter for every field of a type; a missing one fails to compile. (`path` is exempt: a call names the
 * parent lock instead. A filter may give a path.)
 */
export type Fields<Shape> = {
  readonly [Field in keyof Shape]-?:
    | Word<NonNullable<Shape[Field]>>
    | Group<Omit<NonNullable<Shape[Field]>, 'path'>>
}

/** The parameters for the fields of any object. */
export type AnyFields = Readonly<Record<string, Word<unknown> | Group<unknown>>>

/** All parameters of the fields, the positional ones first and in order. */
export function wordsOf(fields: AnyFields): readonly Word<unknown>[] {
  const words = Object.values(fields).flatMap((field) =>
    'fields' in field ? wordsOf(field.fields) : [field],
  )
  return words.toSorted((a, b) => positionOf(a) - positionOf(b))
}

/** Pairs each field name with its parameter name. */
export function namedFields(fields: AnyFields): readonly (readonly [string, string])[] {
  return Object.entries(fields).flatMap(([field, wanted]) =>
    'fields' in wanted ? namedFields(wanted.fields) : [[field, wanted.word] as const],
  )
}

function positionOf({ place = Number.POSITIVE_INFINITY }: Word<unknown>): number {
  // Named parameters have position Infinity, and Infinity - Infinity would break the sort.
  return Math.min(place, 99)
}

/** The arguments of a line by parameter name. Names in them are not yet resolved. */
export type Given = ReadonlyMap<string, GivenWord>

/** An argument: its token and its value. */
export interface GivenWord extends SourceToken {
  /** The value as text. */
  readonly value: string
}

/** Builds the object that the arguments describe. Throws a `Fault` for an invalid or missing one. */
export function assemble<Shape>(fields: Fields<Shape>, given: Given, names: Names): Shape {
  return assembleAny(fields, given, names) as Shape
}

function assembleAny(fields: AnyFields, given: Given, names: Names): object {
  const entries = Object.entries(fields).flatMap(([field, wanted]) => {
    const value =
      'fields' in wanted ? readGroup(wanted, given, names) : readWord(wanted, given, names)
    return value === undefined ? [] : [[field, value]]
  })
  return Object.fromEntries(entries)
}

function readGroup(group: Group<unknown>, given: Given, names: Names): object | undefined {
  const isNamed = wordsOf(group.fields).some(({ word }) => given.has(word))
  if (group.isOptional && !isNamed) return undefined
  return assembleAny(group.fields, given, names)
}

function readWord(wanted: Word<unknown>, given: Given, names: Names): unknown {
  const found = given.get(wanted.word)
  if (found !== undefined) return readAt(found, wanted, names)
  if (wanted.fallback !== undefined) return wanted.fallback(names)
  if (!isNeeded(wanted)) return undefined
  throw new Fault(`${wanted.word} is missing: ${wanted.kind.hint}`)
}

/** True if the parameter is required. */
export function isNeeded({ place, isOptional = false, isNeeded: needed }: Word<unknown>): boolean {
  return needed ?? (place !== undefined && !isOptional)
}

/** Parses one argument. An error names the parameter. */
export function readAt<Value>(found: GivenWord, { word, kind }: Word<Value>, names: Names): Value {
  try {
    return kind.read(found.value, names)
  } catch (error) {
    if (!Fault.is(error)) throw error
    throw new Fault(`${word}: ${error.message}`, { word: found, cause: error })
  }
}
