/** Preserves what a structured clone drops: the class and fields of an error, and the class of a `Buffer`. */
import { StoreSetupError } from '@holdfast/store'
import { NodeError } from '../options/errors.ts'

export interface CloneableError {
  readonly message: string
  /** The name, the stack, and each field with a primitive value, such as `code`. */
  readonly fields: Readonly<Record<string, unknown>>
  readonly cause: CloneableError | undefined
  readonly errors: readonly CloneableError[] | undefined
}

/** Causes may form a cycle. */
const DEPTH_MAX = 4

export function toCloneable(error: unknown, depth = 0): CloneableError {
  const { name, message = error, stack, cause, errors, ...own } = Object(error)
  const fields = Object.entries({ ...own, name, stack }).filter(([, value]) =>
    ['string', 'number', 'boolean'].includes(typeof value),
  )
  const inner = (one: unknown): CloneableError => toCloneable(one, depth + 1)
  return {
    message: String(message),
    fields: Object.fromEntries(fields),
    cause: cause !== undefined && depth < DEPTH_MAX ? inner(cause) : undefined,
    errors: Array.isArray(errors) && depth < DEPTH_MAX ? errors.map(inner) : undefined,
  }
}

const CLASSES = new Map<unknown, new (message: string, options: never) => Error>(
  Object.entries({ NodeError, StoreSetupError, TypeError, RangeError }),
)

export function fromCloneable({ message, fields, cause, errors }: CloneableError): Error {
  const Class = CLASSES.get(fields['name']) ?? Error
  const error = new Class(message, (cause ? { cause: fromCloneable(cause) } : {}) as never)
  // A constructor may escape the line breaks of a message.
  return Object.assign(error, fields, { message }, errors && { errors: errors.map(fromCloneable) })
}

/** Turns the byte arrays in cloned TLS options back into buffers. */
export function withBuffers<Value>(value: Value): Value {
  if (value instanceof Uint8Array) return Buffer.from(value) as Value
  if (Array.isArray(value)) return value.map(withBuffers) as Value
  if (value?.constructor !== Object) return value
  const entries = Object.entries(value).map(([key, one]) => [key, withBuffers(one)])
  return Object.fromEntries(entries)
}
