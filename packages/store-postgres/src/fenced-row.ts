/**
 * Checks fencing tokens in a table of the application.
 *
 * Invariant: a call stores exactly what it was given, in exactly one row, or it changes nothing and names the cause.
 * It first reads the table's columns and the row, and then changes that row in one statement, which checks its own result.
 */
import { isDeepStrictEqual } from 'node:util'
import { COLUMNS, type Column, hasValue, parameterOf, quoted } from './fenced-columns.ts'

/** A pool or a client of `pg`. A client may be inside a transaction. */
export interface Queryable {
  query(text: string, values: unknown[]): Promise<{ readonly rows: readonly unknown[] }>
}

/** A later holder of the lock has used the row, so the call has changed nothing. Take the lock again. */
export class StaleTokenError extends Error {
  override readonly name = 'StaleTokenError'
  readonly code = 'stale-token'

  /** The name, code and message, for a log. */
  toJSON(): object {
    return { name: this.name, code: this.code, message: this.message }
  }

  /** True for a `StaleTokenError`, even when two copies of this package are loaded. */
  static is(value: unknown): value is StaleTokenError {
    return Object(value).code === 'stale-token'
  }
}

/** The columns of a row, by name. */
// biome-ignore lint/suspicious/noExplicitAny: As in `pg`, a caller need not name the type of its rows.
export type Columns = Record<string, any>

/** A row as one holder of a lock uses it. Both calls reject with `StaleTokenError` once it has seen a higher token. */
export interface FencedRow<Row> {
  /** From now on the row refuses lower tokens, so no earlier holder can change what was read. */
  read(): Promise<Row>
  /**
   * Stores exactly these values, and resolves with the changed row. Otherwise it changes nothing, and its error names the
   * cause. A column stays as it is if its value is `undefined`, or the one that `read` would give.
   */
  write(changes: Partial<Row>): Promise<Row>
}

/**
 * Guards a row with the token of a lock. The table, as `orders` or `shop.orders`, needs a column `fence bigint`.
 * `key` has the columns of a unique key. A missing row is inserted with its defaults. Names count as quoted.
 */
export function fencedRow<Row extends Columns = Columns>(
  database: Queryable,
  table: string,
  key: Columns,
  token: bigint,
): FencedRow<Row> {
  if (typeof token !== 'bigint')
    throw new TypeError('`fencedRow` needs `lock.token`, of a lock in a mode that writes')
  const keys = Object.entries(Object(key) === key ? key : {})
  if (keys.length === 0 || keys.some(([, value]) => value === undefined || value === null))
    throw new TypeError('`fencedRow` needs the key of one row, such as { id: 42 }')
  const place = { database, table, name: table.split('.').map(quoted).join('.'), keys, token }
  return { read: () => update(place, {}), write: (changes) => update(place, changes) }
}

type Entries = readonly (readonly [string, unknown])[]

interface Place {
  readonly database: Queryable
  readonly table: string
  /** The table in SQL. */
  readonly name: string
  readonly keys: Entries
  readonly token: bigint
}

interface Target extends Place {
  readonly columns: readonly Column[]
  readonly hasPolicies: boolean
}

/** The row before a change. */
interface Found {
  readonly row: Columns
  /** The given columns as PostgreSQL prints them, which loses nothing. */
  readonly texts: readonly (string | null)[]
}

/** The parameter for a column. */
interface Cell {
  readonly column: Column
  readonly value: unknown
  /** True if the column keeps its value. A trigger may then set it, as it does with a time of change. */
  readonly isKept?: true
}

/** The name of what a statement returns beside the row's columns. */
const EXTRA = 'holdfast:extra'
const INEXACT = /holdfast:inexact:(\d+)/

async function update<Row>(place: Place, changes: Columns): Promise<Row> {
  const given = Object.entries(changes).filter(([, value]) => value !== undefined)
  const target = await describe(place)
  // Another holder may insert or delete the row between two statements.
  for (let hadRow: boolean | undefined; ;) {
    const found = await find(target, given)
    const hasRow = found !== undefined
    if (hasRow === hadRow) throw refusal(target)
    const row = await store(target, cellsOf(target, given, found), hasRow)
    if (row !== undefined) return row as Row
    hadRow = hasRow
  }
}

async function describe(place: Place): Promise<Target> {
  const text = `SELECT json_build_object('columns', ${COLUMNS}, 'hasPolicies', row_security_active(c.oid),
    'isPlain', relkind IN ('r', 'p') AND NOT EXISTS
      (SELECT FROM pg_rewrite WHERE ev_class = c.oid AND ev_type IN ('2', '3')))::text AS "${EXTRA}"
    FROM pg_class c WHERE c.oid = $1::text::regclass`
  const [row] = await query(place, text, [place.name])
  const { isPlain, ...facts } = JSON.parse(row?.[EXTRA])
  if (isPlain) return { ...place, ...facts }
  throw new Error(
    `${place.table} is no plain table, or has a rule that rewrites its changes: fence the transaction with holdfast_fence instead`,
  )
}

/** Invariant: this is the only source of `StaleTokenError`, and it has seen the higher token. */
async function find(target: Target, given: Entries): Promise<Found | undefined> {
  const { table, name, keys, token } = target
  const values: unknown[] = [String(token)]
  const texts = given.map(([column]) => `it.${quoted(columnOf(target, column).name)}::text`)
  const text = `SELECT *, json_build_array(it.fence > $1::bigint, ARRAY[${texts}]::text[])::text AS "${EXTRA}"
    FROM ${name} it WHERE ${equations(toCells(target, keys), values).join(' AND ')} LIMIT 2`
  const [first, second] = await query(target, text, values)
  if (first === undefined) return undefined
  if (second !== undefined)
    throw new Error(`several rows of ${table} have this key: give the columns of a unique key`)
  const [isStale, printed] = JSON.parse(first[EXTRA])
  if (!isStale) return { row: first, texts: printed }
  throw new StaleTokenError(
    `a row of ${table} refuses the token ${token}: a later holder has used it`,
  )
}

/** The cells for the fence and the changes. A caller may pass back the row that it has read. */
function cellsOf(target: Target, given: Entries, found: Found | undefined): readonly Cell[] {
  const fence = ['fence', String(target.token)] as const
  const fixed = new Map([...target.keys, fence])
  const cells = given.flatMap(([name, value], at): readonly Cell[] => {
    const column = columnOf(target, name)
    const isKept = found !== undefined && isDeepStrictEqual(value, found.row[name])
    if (fixed.has(name) && !isKept && !isSame(value, fixed.get(name)))
      throw new TypeError(`a fenced write cannot change ${name}, which is the row's key or fence`)
    if (fixed.has(name) || (isKept && column.isGenerated)) return []
    // JavaScript has lost the microseconds of a time, or the digits of a large number in JSON.
    return isKept ? [{ column, value: found.texts[at], isKept }] : toCells(target, [[name, value]])
  })
  return [...toCells(target, [fence]), ...cells]
}

/** Resolves with `undefined` if no row has changed. */
async function store(
  target: Target,
  changes: readonly Cell[],
  hasRow: boolean,
): Promise<Columns | undefined> {
  const keys = toCells(target, target.keys)
  const values: unknown[] = []
  const change = (hasRow ? updateOf : insertOf)(target, keys, changes, values)
  const checked = [...keys, ...changes].filter(({ isKept }) => !isKept)
  const checks = checked.map(({ column, value }, at) => {
    const placeholder = `$${values.push(value)}`
    // The key of an old row may have another spelling, as under a collation that ignores case.
    const isOldKey = hasRow && at < keys.length
    const holds = isOldKey
      ? `(it.${quoted(column.name)} = ${placeholder})`
      : hasValue(column, value, placeholder)
    return `WHEN ${holds} IS NOT TRUE THEN 'holdfast:inexact:${at}'`
  })
  // Only an error undoes a statement, and plain SQL raises one by a cast that fails.
  const text = `${change} RETURNING *, (CASE ${checks.join(' ')} END)::int AS "${EXTRA}"`
  const [stored] = await query(target, text, values).catch((error: Error) => {
    const column = checked[Number(INEXACT.exec(error.message)?.[1])]?.column
    if (column === undefined) throw error
    throw new RangeError(
      `${target.table}.${column.name} would not have the given value: its type ${column.type} rounds or cuts that, or a trigger changes it`,
    )
  })
  delete stored?.[EXTRA]
  return stored
}

type Statement = (
  at: Place,
  keys: readonly Cell[],
  changes: readonly Cell[],
  values: unknown[],
) => string

/** Invariant: the statement that changes the row also compares its token, and counts the rows of its key. */
const updateOf: Statement = ({ name, token }, keys, changes, values) => {
  const hasKey = equations(keys, values).join(' AND ')
  return `UPDATE ${name} AS it SET ${equations(changes, values)} WHERE ${hasKey}
    AND coalesce(it.fence, 0) <= $${values.push(String(token))}::bigint
    AND (SELECT count(*) FROM ${name} WHERE ${hasKey}) = 1`
}

/** An upsert alone would fail on each NOT NULL column that it leaves out, even if the row exists. */
const insertOf: Statement = ({ name }, keys, changes, values) => {
  const cells = [...keys, ...changes]
  const names = cells.map(({ column }) => quoted(column.name))
  return `INSERT INTO ${name} AS it (${names}) VALUES (${cells.map(({ value }) => `$${values.push(value)}`)})
    ON CONFLICT (${names.slice(0, keys.length)}) DO NOTHING`
}

/** Appends the parameters to `values`. */
function equations(cells: readonly Cell[], values: unknown[]): readonly string[] {
  return cells.map(({ column, value }) => `${quoted(column.name)} = $${values.push(value)}`)
}

function toCells(target: Target, entries: Entries): readonly Cell[] {
  return entries.map(([name, value]) => {
    const column = columnOf(target, name)
    return { column, value: parameterOf(column, value) }
  })
}

function columnOf({ table, columns }: Target, name: string): Column {
  const column = columns.find((one) => one.name === name)
  if (column === undefined) throw new TypeError(`the table ${table} has no column ${name}`)
  return column
}

/** `pg` reads a bigint as a string. */
function isSame(one: unknown, other: unknown): boolean {
  return typeof one === 'object' ? isDeepStrictEqual(one, other) : String(one) === String(other)
}

function refusal({ table, hasPolicies }: Target): Error {
  const cause = hasPolicies ? 'row-level security, or a trigger,' : 'a trigger'
  return new Error(`${cause} keeps this role from changing the row of ${table}`)
}

/** The first statement of a call only reads, so an object that is no client of `pg` is refused before any change. */
async function query({ database }: Place, text: string, values: unknown[]): Promise<Columns[]> {
  const { rows } = Object(await database.query(text, values))
  if (Array.isArray(rows)) return rows
  throw new TypeError(
    '`fencedRow` needs a pool or a client of `pg`. With another library, fence the transaction with holdfast_fence',
  )
}
