import { Fault, type FaultyWord } from './fault.ts'
import type { Kind } from './kind.ts'
import type { Names } from './names.ts'

/** A word of a command: the name of a field, and the form of its value. */
export interface Word<Value> {
  readonly word: string
  readonly kind: Kind<Value>
  /** The word's meaning, for the help and for the table in the documentation. */
  readonly about: string
  /** The place in the line, from 1, for a word that is written without its name. */
  readonly place?: number
  /** The default value. A word with a place and without a default is required. */
  readonly fallback?: (names: Names) => Value
  /** True for a word with a place that may be left out. */
  readonly isOptional?: boolean
  /** True for a word without a place that is required when others of its group are given. */
  readonly isNeeded?: boolean
}

/** A word that is written with its name and may be left out. */
export function named<Value>(word: string, kind: Kind<Value>, about: string): Word<Value> {
  return { word, kind, about }
}

/** The words of a field that is an object. */
export interface Group<Value> {
  readonly fields: Fields<Value>
  /**
   * True when the field is absent as long as none of its words is given. Otherwise the field is always present.
   */
  readonly isOptional: boolean
}

/**
 * The words for all fields of a type. The compiler reports a field without one. (A call does not give the path
 * of a resource, but names the parent lock. A filter may give a path.)
 */
export type Fields<Shape> = {
  readonly [Field in keyof Shape]-?:
    | Word<NonNullable<Shape[Field]>>
    | Group<Omit<NonNullable<Shape[Field]>, 'path'>>
}

/** The words for the fields of an object. */
export type AnyFields = Readonly<Record<string, Word<unknown> | Group<unknown>>>

/** All words of the fields. Those with a place come first, in order. */
export function wordsOf(fields: AnyFields): readonly Word<unknown>[] {
  const words = Object.values(fields).flatMap((field) =>
    'fields' in field ? wordsOf(field.fields) : [field],
  )
  return words.toSorted((a, b) => placeOf(a) - placeOf(b))
}

/** Each field of the type with its word. */
export function namedFields(fields: AnyFields): readonly (readonly [string, string])[] {
  return Object.entries(fields).flatMap(([field, wanted]) =>
    'fields' in wanted ? namedFields(wanted.fields) : [[field, wanted.word] as const],
  )
}

function placeOf({ place = Number.POSITIVE_INFINITY }: Word<unknown>): number {
  // A word without a place has the place infinity, which cannot be subtracted from itself.
  return Math.min(place, 99)
}

/** The values of a line by their words. The meaning of names is still open. */
export type Given = ReadonlyMap<string, GivenWord>

/** A word of a line, with its value. */
export interface GivenWord extends FaultyWord {
  /** The value as text. */
  readonly value: string
}

/** The object that the words describe. Throws a `Fault` at a wrong or missing word. */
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

/** True when a command needs this word. */
export function isNeeded({ place, isOptional = false, isNeeded: needed }: Word<unknown>): boolean {
  return needed ?? (place !== undefined && !isOptional)
}

/** Reads one value. A fault names the word. */
export function readAt<Value>(found: GivenWord, { word, kind }: Word<Value>, names: Names): Value {
  try {
    return kind.read(found.value, names)
  } catch (error) {
    if (!Fault.is(error)) throw error
    throw new Fault(`${word}: ${error.message}`, { word: found, cause: error })
  }
}
