/** The columns of a fenced row: how a value is sent, and how SQL can tell that it was stored as given. */
import { isDate, isUint8Array } from 'node:util/types'

/** A column, as the catalog describes it. */
export interface Column {
  readonly name: string
  readonly type: string
  /** The output function of the type, or of an array's elements. Unlike the name, it is the same for a domain. */
  readonly output: string
  readonly isArray: boolean
  readonly isGenerated: boolean
}

/** An SQL expression for the columns of the table `c` of `pg_class`, as JSON. */
export const COLUMNS = `(SELECT json_agg(json_build_object(
    'name', attname, 'type', format_type(atttypid, atttypmod), 'isArray', t.typcategory = 'A',
    'output', coalesce(element.typoutput, t.typoutput)::text,
    'isGenerated', attgenerated <> '' OR attidentity = 'a'))
  FROM pg_attribute JOIN pg_type t ON t.oid = atttypid LEFT JOIN pg_type base ON base.oid = t.typbasetype
  LEFT JOIN pg_type element ON t.typcategory = 'A' AND element.oid = coalesce(base.typelem, t.typelem)
  WHERE attrelid = c.oid AND attnum > 0 AND NOT attisdropped)`

const JSON_TYPES = ['json_out', 'jsonb_out']
const TIME_TYPES = ['date_out', 'timestamp_out', 'timestamptz_out']
/** These types round or cut their input by themselves. Each has the casts that lead to one that does not. */
const WIDER: Readonly<Record<string, readonly string[]>> = {
  float4out: ['text', 'numeric'],
  float8out: ['text', 'numeric'],
  cash_out: ['numeric'],
  date_out: ['timestamp'],
  nameout: ['text'],
  charout: ['text'],
}

/** The parameter for a value. `pg` chooses a format by the value alone, so this refuses what it would get wrong. */
export function parameterOf(
  column: Column,
  value: unknown,
  isArray: boolean = column.isArray,
): unknown {
  const isJson = JSON_TYPES.includes(column.output)
  if (value === null) return null
  if (isArray && Array.isArray(value))
    return Array.from(value, (item) => parameterOf(column, item, !isJson && Array.isArray(item)))
  if (isJson && !isArray) return jsonOf(column, value)
  if (!fits(column, value)) throw misfit(column, value)
  return value
}

function fits({ output }: Column, value: unknown): boolean {
  if (typeof value === 'string') return value.isWellFormed()
  if (isDate(value)) return TIME_TYPES.includes(output)
  if (isUint8Array(value)) return output === 'byteaout'
  if (['number', 'bigint', 'boolean'].includes(typeof value)) return output !== 'byteaout'
  return typeof Object(value).toPostgres === 'function'
}

function jsonOf(column: Column, value: unknown): string {
  return JSON.stringify(value, function (this: Record<string, unknown>, key, item: unknown) {
    // `item` is the result of `toJSON` already.
    const given = this[key]
    const isLeftOut = given === undefined && key !== '' && !Array.isArray(this)
    if (!isLeftOut && !(given === item && isJsonValue(given))) throw misfit(column, given)
    return item
  })
}

function isJsonValue(value: unknown): boolean {
  const kinds = ['Null', 'String', 'Boolean', 'Array', 'Object']
  return Number.isFinite(value) || kinds.includes(kindOf(value))
}

function kindOf(value: unknown): string {
  return Object.prototype.toString.call(value).slice('[object '.length, -1)
}

function misfit({ name, type }: Column, value: unknown): TypeError {
  const what = typeof value === 'number' ? value : `this ${kindOf(value)}`
  return new TypeError(`the column ${name} of type ${type} cannot store ${what}: convert it first`)
}

/** An SQL condition: the row `it` has the value of a parameter, which no other expression may use. */
export function hasValue(column: Column, value: unknown, placeholder: string): string {
  const stored = `it.${quoted(column.name)}`
  // A text such as $5.00 is money, but no numeric.
  const isMoneyText = column.output === 'cash_out' && typeof [value].flat().at(0) === 'string'
  const wider = (isMoneyText ? undefined : WIDER[column.output]) ?? []
  const casts = wider.map((type) => `::${type}${column.isArray ? '[]' : ''}`).join('')
  // CASE gives the parameter the column's type, without its length or precision.
  const given = `CASE WHEN false THEN ${stored}${casts} ELSE ${placeholder} END`
  // Not each type has an equality. JSON ignores the zeros of 1.50, and text the padding of a char(n).
  return `(to_jsonb(${stored}${casts}) IS NOT DISTINCT FROM to_jsonb(${given})
    OR ${stored}${casts}::text = (${given})::text)`
}

export function quoted(name: string): string {
  return `"${name.replaceAll('"', '""')}"`
}
