/** The SQL that reads and writes records and their rows. */
import type { StoredRecord, StoredRow } from '@holdfast/store'
import { OPEN_TO, TABLE_DEFECT } from './catalog.ts'
import { literal, SECRET, type Statement, type Transaction } from './driver/transaction.ts'
import { TIMELINE_ID } from './timeline.ts'

export interface Answer {
  readonly isFit: boolean
  readonly openTo?: string | null
  readonly records?: readonly StoredRecord[] | null
  readonly rows?: readonly StoredRow[] | null
  readonly isWritten?: boolean
}

export interface Swap extends StoredRecord {
  readonly expected: string | undefined
}

const IS_WRITTEN = "'isWritten', (SELECT count(*) = 1 FROM done)"
const ROLES = `'openTo', (SELECT ${OPEN_TO} FROM fit AS c)`

export function readRecord(table: string, name: string): Transaction {
  return { operation: 'read', statements: [answerOf(table, [], [ROLES, recordsOf(table, name)])] }
}

export function swapRecord(table: string, name: string, swap: Swap): Transaction {
  const change = changeOf(table, swap, valuesOf(name, swap).map(literal), SECRET)
  const statement = answerOf(table, [change], [ROLES, IS_WRITTEN])
  return { operation: 'write', statements: [statement], secret: swap.text }
}

/** Looks each slot up by its key, because a range of keys would depend on the collation. */
export function readRows(table: string, name: string, from: number, to: number): Transaction {
  const rows = `'rows', (SELECT json_agg(it) FROM (SELECT slot, text
    FROM generate_series(${Number(from)}, ${to - 1}) AS slot,
      LATERAL (SELECT record AS text FROM ${table} WHERE cluster = ${rowKey(literal(name))} LIMIT 1) AS one
    WHERE text <> '') AS it)`
  return { operation: 'read', statements: [answerOf(table, [], [recordsOf(table, name), rows])] }
}

/** A free slot keeps its row, because a node need not have the privilege DELETE. */
export function swapRows(
  table: string,
  name: string,
  swap: Swap,
  rows: readonly StoredRow[],
): Transaction {
  const text = (values: readonly string[]): Statement => {
    const head = changeOf(table, swap, values, `${SECRET}::json ->> 0`)
    const upsert = `upsert AS (INSERT INTO ${table} (cluster, stamp, record, written)
    SELECT ${rowKey(String(values[0]))}, '', text, now()
    FROM done, json_to_recordset(${SECRET}::json -> 1) AS it (slot int, text text)
    ON CONFLICT (cluster) DO UPDATE SET record = excluded.record, written = excluded.written)`
    return answerOf(table, [head, upsert], [IS_WRITTEN])
  }
  return {
    operation: 'write',
    // A deferred trigger would escape the statement timeout.
    statements: ['SET CONSTRAINTS ALL IMMEDIATE'],
    template: { text, values: valuesOf(name, swap) },
    secret: JSON.stringify([swap.text, rows]),
  }
}

/** No cluster's name has a space. */
function rowKey(nameSql: string): string {
  return `${nameSql} || ' ' || slot`
}

function recordsOf(table: string, name: string): string {
  return `'records', (SELECT json_agg(it) FROM (SELECT stamp, record AS text FROM ${table} WHERE cluster = ${literal(name)}) AS it)`
}

function valuesOf(name: string, { stamp, expected, timeline }: Swap): (string | undefined)[] {
  return [name, stamp, expected, timeline]
}

/** A second writer waits for the first, and then compares the stamp again. `sql` stands for `valuesOf`. */
function changeOf(table: string, swap: Swap, sql: readonly string[], textSql: string): string {
  const [name, stamp, expected, timeline] = sql
  const isOnTimeline = swap.timeline === undefined ? 'true' : `${TIMELINE_ID} = ${timeline}`
  const mayWrite = `(SELECT yes AND ${isOnTimeline} FROM fit AS c)`
  const change =
    swap.expected === undefined
      ? `INSERT INTO ${table} (cluster, stamp, record, written)
      SELECT ${name}, ${stamp}, ${textSql}, now() WHERE ${mayWrite} ON CONFLICT DO NOTHING`
      : `UPDATE ${table} SET stamp = ${stamp}, record = ${textSql}, written = now()
      WHERE cluster = ${name} AND stamp = ${expected} AND ${mayWrite}`
  return `done AS (${change} RETURNING 1)`
}

/**
 * Selects an `Answer`. One statement both validates and uses the table, so no restore can intervene. The cast
 * from text resolves the table at execution time, when it is locked.
 */
function answerOf(table: string, changes: readonly string[], fields: readonly string[]): Statement {
  const fit = `fit AS (SELECT oid, relacl, relowner, relnamespace, ${TABLE_DEFECT} IS NULL AS yes
    FROM pg_class AS c WHERE oid = ${literal(table)}::text::regclass)`
  return `WITH ${[fit, ...changes].join(', ')} SELECT json_build_object('isFit', (SELECT yes FROM fit), ${fields.join(', ')})`
}
