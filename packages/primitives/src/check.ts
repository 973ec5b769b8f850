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
