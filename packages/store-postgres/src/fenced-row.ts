/** Checks fencing tokens in a table of the application. */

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
  /** Resolves with the changed row. A change to `undefined` is left out. */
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
  const place = { database, table, keys, token }
  return { read: () => update(place, {}), write: (changes) => update(place, changes) }
}

interface Place {
  readonly database: Queryable
  readonly table: string
  readonly keys: readonly (readonly [string, unknown])[]
  readonly token: bigint
}

async function update<Row>(
  { database, table, keys, token }: Place,
  changes: Columns,
): Promise<Row> {
  // A caller may pass back the row that it has read. Its key and its fence are no changes.
  const fixed = [...keys, ['fence', String(token)] as const]
  const written = Object.entries(changes).filter(
    ([column, value]) => value !== undefined && fixed.every(([other]) => other !== column),
  )
  const all = [...fixed, ...written]
  const [columns, values] = [all.map(([column]) => quoted(column)), all.map(([, value]) => value)]
  const pairs = columns.map((column, at) => `${column} = $${at + 1}`)
  const name = table.split('.').map(quoted).join('.')
  const [where, set] = [pairs.slice(0, keys.length).join(' AND '), pairs.slice(keys.length).join()]
  // Invariant: the statement that changes the row also compares its token.
  const isNotStale = `coalesce(it.fence, 0) <= $${keys.length + 1}::bigint RETURNING *`
  const first = async (text: string, count = values.length): Promise<Row | undefined> =>
    (await database.query(text, values.slice(0, count))).rows[0] as Row | undefined
  const change = `UPDATE ${name} AS it SET ${set} WHERE ${where} AND ${isNotStale}`
  let row = await first(change)
  if (row !== undefined) return row
  // An upsert alone would fail on each NOT NULL column that it leaves out, even if the row exists.
  if ((await first(`SELECT 1 FROM ${name} WHERE ${where}`, keys.length)) === undefined)
    row =
      await first(`INSERT INTO ${name} (${columns}) VALUES (${values.map((_, at) => `$${at + 1}`)})
      ON CONFLICT (${columns.slice(0, keys.length)}) DO NOTHING RETURNING *`)
  // An earlier holder may have inserted the row meanwhile.
  row ??= await first(change)
  if (row !== undefined) return row
  throw new StaleTokenError(
    `a row of ${table} refuses the token ${token}: a later holder has used it`,
  )
}

function quoted(name: string): string {
  return `"${name.replaceAll('"', '""')}"`
}
