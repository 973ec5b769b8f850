/**
 * The *table* keeps the attachment's items beside the record, so that a keepalive write carries none. Its *head*
 * is the record of the name `CLUSTER.tickets`. A store with rows has one row for each item; on any other, the head
 * holds them all.
 */
import { hasShape, isOneOf, isUint } from '@holdfast/primitives/internal'
import {
  type AttachedItem,
  type Attachment,
  type AttachmentVersion,
  attachmentRefusal,
  isAttachedItem,
} from './attachment.ts'

/** A token bucket for writes. */
export interface WriteLimit {
  readonly bytesPerSecond: number
  readonly burstBytes: number
}

/** What a store offers for the table of an attachment. */
export interface TableSupport {
  readonly hasRows: boolean
  readonly writeLimit?: WriteLimit | undefined
}

/** A row of the table. A free slot has an empty text. */
export interface TableRow {
  readonly slot: number
  readonly text: string
}

/** A read of the table's head with some of its rows, or a compare-and-swap of the head that also writes rows. */
export type TableOperation =
  | { readonly kind: 'read'; readonly from: number; readonly to: number }
  | {
      readonly kind: 'swap'
      readonly expected: string | undefined
      readonly next: { readonly stamp: string; readonly text: string }
      readonly rows: readonly TableRow[]
    }

/** What a read has found, in one snapshot. */
export interface TablePage {
  readonly record: { readonly stamp: string; readonly text: string } | undefined
  readonly rows: readonly TableRow[]
}

export interface TableHead {
  readonly kind: 'tickets'
  /** The attachment's format, which covers the rows, too. */
  readonly format: 1
  /** The version of the last writer's copy. */
  readonly fence: AttachmentVersion
  /** The table has all changes up to this version, and perhaps some later ones. */
  readonly complete: AttachmentVersion
  /** Only rows below this slot count. */
  readonly slots: number
  /** The XOR of their hashes. */
  readonly checksum: number
  /** All items, in place of the rows. */
  readonly list?: Attachment | undefined
  /** Set by a store that keeps the list where this node may not read it. It says what to do. */
  readonly unreadable?: string
}

export const NO_VERSION: AttachmentVersion = { era: 0, serial: 0 }

export const EMPTY_HEAD: TableHead = {
  kind: 'tickets',
  format: 1,
  fence: NO_VERSION,
  complete: NO_VERSION,
  slots: 0,
  checksum: 0,
}

const SLOTS_MAX = 2 ** 21
const isVersion = hasShape<AttachmentVersion>({ era: isUint(), serial: isUint() }, {})
const hasHeadShape = hasShape<Omit<TableHead, 'list' | 'unreadable'>>(
  {
    kind: isOneOf(['tickets']),
    format: isOneOf([1]),
    fence: isVersion,
    complete: isVersion,
    slots: isUint(SLOTS_MAX),
    checksum: isUint(),
  },
  {},
)

export function isTableHead(value: unknown): value is TableHead {
  return hasHeadShape(value) && attachmentRefusal((value as TableHead).list) === undefined
}

/** An item, with the wall-clock time from which its TTL counts. */
export interface DatedItem extends AttachedItem {
  readonly at?: number | undefined
}

export function isDatedItem(value: unknown): value is DatedItem {
  return isAttachedItem(value) && Number.isSafeInteger((value as DatedItem).at ?? 0)
}
