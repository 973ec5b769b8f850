/** Reads and writes records and their rows. They share one table, because nodes refuse a file with another. */
import type { DatabaseSync } from 'node:sqlite'
import type { StoredRecord, StoredRow } from '@holdfast/store'

export const CREATE =
  'CREATE TABLE IF NOT EXISTS holdfast (cluster TEXT PRIMARY KEY, stamp TEXT NOT NULL, record TEXT NOT NULL)'
const READ = 'SELECT stamp, record AS text FROM holdfast WHERE cluster = ?'
const INSERT =
  'INSERT INTO holdfast (stamp, record, cluster) VALUES (?, ?, ?) ON CONFLICT DO NOTHING'
const UPDATE = 'UPDATE holdfast SET stamp = ?, record = ? WHERE cluster = ? AND stamp = ?'
const READ_ROWS = 'SELECT cluster, record FROM holdfast WHERE cluster >= ? AND cluster < ?'
const PUT_ROW =
  "INSERT INTO holdfast (cluster, stamp, record) VALUES (?, '', ?) ON CONFLICT DO UPDATE SET record = excluded.record"
const DELETE_ROW = 'DELETE FROM holdfast WHERE cluster = ?'

/** With a fixed width, keys sort as their slots do. */
const SLOT_DIGITS = 7

export function read(database: DatabaseSync, name: string): StoredRecord | undefined {
  const row = database.prepare(READ).get(name)
  return row && ({ ...row } as unknown as StoredRecord)
}

export function swap(
  database: DatabaseSync,
  name: string,
  expected: string | undefined,
  { stamp, text }: StoredRecord,
): boolean {
  const { changes } =
    expected === undefined
      ? database.prepare(INSERT).run(stamp, text, name)
      : database.prepare(UPDATE).run(stamp, text, name, expected)
  return changes === 1
}

export function readRows(
  database: DatabaseSync,
  name: string,
  from: number,
  to: number,
): readonly StoredRow[] {
  return database
    .prepare(READ_ROWS)
    .all(rowKey(name, from), rowKey(name, to))
    .map(({ cluster, record }) => ({
      slot: Number(String(cluster).slice(-SLOT_DIGITS)),
      text: String(record),
    }))
}

export function writeRows(database: DatabaseSync, name: string, rows: readonly StoredRow[]): void {
  const [put, remove] = [database.prepare(PUT_ROW), database.prepare(DELETE_ROW)]
  for (const { slot, text } of rows) {
    if (text === '') remove.run(rowKey(name, slot))
    else put.run(rowKey(name, slot), text)
  }
}

/** No cluster's name has a space. */
function rowKey(name: string, slot: number): string {
  return `${name} ${String(slot).padStart(SLOT_DIGITS, '0')}`
}
