/**
 * The format of a ticket table that has moved to its own Secret. In the record's Secret it leaves a *stub*: its head
 * without the tickets, with the position of the last acknowledged write.
 */
import { createHash } from 'node:crypto'
import type { StoredRecord } from '@holdfast/store'

export interface Position {
  /** The stamp that the table had when it moved. A table that moves back so invalidates what it leaves behind. */
  readonly generation: string
  /** The number of writes since the move. */
  readonly serial: number
}

interface Fields {
  readonly kind?: unknown
  readonly list?: { readonly items?: readonly unknown[] }
  readonly moved?: Position
}

export const UNWRITTEN = '{"kind":"unwritten"}'

/** False for the record of a cluster whose own name ends in `.tickets`. */
export function isTable(record: StoredRecord): boolean {
  return fieldsOf(record).kind === 'tickets'
}

/** The position of a stub or a moved table. Any other record begins a generation. */
export function positionOf(record: StoredRecord): Position {
  return fieldsOf(record).moved ?? { generation: record.stamp, serial: 0 }
}

export function hasReached(one: Position, other: Position): boolean {
  return one.generation === other.generation && one.serial >= other.serial
}

/** Its stamp is not the table's, so a leader that can read only the stub writes the table again. */
export function stubOf(table: StoredRecord, moved: Position): StoredRecord {
  const { list, ...head } = fieldsOf(table)
  const text = JSON.stringify({ ...head, ...(list?.items?.length === 0 && { list }), moved })
  return { stamp: hashOf(text), text }
}

/** Gives the first write of a table a generation. */
export function unwrittenAnchor({ stamp }: StoredRecord): StoredRecord {
  return { stamp: hashOf(stamp), text: UNWRITTEN }
}

export function withFields(record: StoredRecord, fields: object): StoredRecord {
  return { stamp: record.stamp, text: JSON.stringify({ ...fieldsOf(record), ...fields }) }
}

/** The position goes into a line of its own, so that the table's text stays as it is. */
export function wrap({ stamp, text }: StoredRecord, moved: Position): StoredRecord {
  return { stamp, text: `${JSON.stringify({ moved })}\n${text}` }
}

export function unwrap({ stamp, text }: StoredRecord): StoredRecord {
  return { stamp, text: text.slice(text.indexOf('\n') + 1) }
}

function hashOf(text: string): string {
  return createHash('sha256').update(text).digest('hex')
}

function fieldsOf({ text }: StoredRecord): Fields {
  try {
    return Object(JSON.parse(text.split('\n', 1).join()))
  } catch {
    return {}
  }
}
