import { visible } from './escape-text.ts'
import { isError } from './realms.ts'

/** How deep `toJSON` follows fields and causes. */
const DEPTH_MAX = 8

/** The base of Holdfast's errors. Its message is safe to show, and it passes `JSON.stringify` and `structuredClone`. */
export class PlainError extends Error {
  /** Only a list gives a message of several lines. */
  constructor(message: string | readonly string[] = '', options?: ErrorOptions) {
    super(
      Array.isArray(message)
        ? message.map(String).map(visible).join('\n')
        : visible(String(message)),
      options,
    )
    const { cause } = this
    if (surelyClones(cause)) return
    // `structuredClone` throws for a cause with a function in it, but leaves a getter out.
    const set = (value: unknown): unknown =>
      Object.defineProperty(this, 'cause', { value, writable: true })
    Object.defineProperty(this, 'cause', { get: () => cause, set })
  }
}

// Not a class member: any object that a program types as one of our errors would then need it.
Object.defineProperty(PlainError.prototype, 'toJSON', {
  value: toJSON,
  writable: true,
  configurable: true,
})

const BRAND = Symbol.for('holdfast.error')
Object.defineProperty(PlainError.prototype, BRAND, { value: true })

// A process may have two copies of a package. A class with its own `is` accepts the errors of both.
Object.defineProperty(PlainError, Symbol.hasInstance, {
  value(this: typeof PlainError & { is?(value: unknown): boolean }, value: unknown): boolean {
    if (Function.prototype[Symbol.hasInstance].call(this, value)) return true
    if (!(BRAND in Object(value))) return false
    return this === PlainError || (Object.hasOwn(this, 'is') && this.is?.(value) === true)
  },
})

/** The name, code, message, fields and cause, with a `bigint` as decimal text. Never the stack. */
function toJSON(this: PlainError): Record<string, unknown> {
  return plainFields({ ...this, ...summaryOf(this) }, [this])
}

function surelyClones(cause: unknown, depth = 0): boolean {
  if (isError(cause)) return depth < DEPTH_MAX && surelyClones(cause.cause, depth + 1)
  return Object(cause) !== cause && typeof cause !== 'symbol'
}

/** The other fields of a library's error may have a password, as in the URL or the headers of a request. */
function summaryOf({ name, code, message, cause }: Error & { readonly code?: unknown }): object {
  return { name, code, message, cause }
}

/** `above` holds the ancestors of this value, for cycle detection. */
function plain(value: unknown, above: readonly object[]): unknown {
  if (typeof value === 'bigint') return String(value)
  if (typeof value === 'function' || typeof value === 'symbol') return undefined
  if (typeof value !== 'object' || value === null) return value
  if (above.includes(value)) return '[circular]'
  if (above.length > DEPTH_MAX) return '[too deep]'
  const path = [...above, value]
  if (Array.isArray(value)) return value.map((item) => plain(item, path))
  if (value instanceof PlainError) return plainFields({ ...value, ...summaryOf(value) }, path)
  return plainFields(isError(value) ? summaryOf(value) : value, path)
}

function plainFields(fields: object, path: readonly object[]): Record<string, unknown> {
  const entries = Object.entries(fields).map(([key, field]) => [key, plain(field, path)] as const)
  return Object.fromEntries(entries.filter(([, field]) => field !== undefined))
}
