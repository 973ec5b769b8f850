/** Formats schema violations as error messages that name the invalid option and the fix. */
import { nearestName } from '@holdfast/primitives/internal'
import * as z from 'zod'

/** One message per error in the options of `whose`. `location` says where they were given. */
export function validationErrors(
  schema: z.ZodType,
  options: unknown,
  whose: string,
  location?: string,
): readonly string[] {
  const at = location === undefined ? '' : ` in ${location}`
  const { error } = schema.safeParse(options, { jitless: true })
  const errors = (error?.issues ?? []).flatMap((issue) => {
    const { schema: own, value, name } = follow(issue.path, { schema, value: options })
    if (issue.code === 'unrecognized_keys' && own instanceof z.ZodObject) {
      const given = issue.keys.filter((key) => Object(value)[key] !== undefined)
      return given.map((key) => unknownKeyError(key, own, name, whose))
    }
    // The value is not shown: it may be a token in the wrong place.
    if (name === '') return [`the options of ${whose} must be an object`]
    const expected = own.description ?? 'an object'
    if (value === undefined) return [`${name} is missing${at}: it must be ${expected}`]
    return [`${name}: ${shown(name, value)}${at} must be ${expected}`]
  })
  return [...new Set(errors)]
}

/** A value for a message, unless it may be a secret. */
function shown(name: string, value: unknown): string {
  if (/token|^(transportOptions|store|tls|tls\.\w+|key)$/i.test(name)) return 'the value'
  if (typeof value === 'string') return JSON.stringify(value.slice(0, SHOWN_MAX))
  if (Array.isArray(value)) return 'a list'
  if (typeof value === 'object' && value !== null) return 'an object'
  return typeof value === 'function' ? 'a function' : String(value)
}

const SHOWN_MAX = 256

interface Option {
  readonly schema: z.core.$ZodType
  readonly value: unknown
}

/** Resolves a path to its option. Stops at a union, whose description covers all its variants. */
function follow(
  path: readonly PropertyKey[],
  { schema, value }: Option,
  name = '',
): { readonly schema: z.ZodType; readonly value: unknown; readonly name: string } {
  if (schema instanceof z.ZodOptional) return follow(path, { schema: schema.unwrap(), value }, name)
  const [key, ...rest] = path
  if (key === undefined || schema instanceof z.ZodUnion) {
    return { schema: schema as z.ZodType, value, name }
  }
  const inner = schema instanceof z.ZodArray ? schema.element : fieldsOf(schema)[String(key)]
  const step = typeof key === 'number' ? `[${key}]` : `${name === '' ? '' : '.'}${String(key)}`
  return follow(rest, { schema: inner ?? schema, value: Object(value)[key] }, `${name}${step}`)
}

function fieldsOf(schema: unknown): Readonly<Record<string, z.core.$ZodType>> {
  if (schema instanceof z.ZodOptional) return fieldsOf(schema.unwrap())
  return schema instanceof z.ZodObject ? schema.shape : {}
}

function unknownKeyError(key: string, { shape }: z.ZodObject, name: string, whose: string): string {
  const path = name === '' ? '' : `${name}.`
  // The key may have been given one level too high, such as `port` for `listen.port`.
  const outer = Object.keys(shape).find((field) => Object.hasOwn(fieldsOf(shape[field]), key))
  const nearest = outer === undefined ? nearestName(key, Object.keys(shape)) : `${outer}.${key}`
  const advice = nearest === undefined ? 'leave it out' : `did you mean ${path}${nearest}?`
  return `${path}${key}: unknown in ${name || whose}; ${advice}`
}
