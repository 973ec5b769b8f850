/** What a process knows of the attachment and its table. */
import type { Instant } from '@holdfast/primitives'
import type { AttachedItem, AttachmentSource, AttachmentVersion } from '../../model/attachment.ts'
import type { RegisterAnswer } from '../../model/inputs.ts'
import {
  type DatedItem,
  NO_VERSION,
  type TableHead,
  type TableOperation,
  type TableSupport,
} from '../../model/table.ts'
import type { TableRows } from './table-rows.ts'
import { WallClock } from './wall-clock.ts'

export interface AttachmentState {
  source?: AttachmentSource
  /** The version of the source at its last change that needs a write. */
  wanted: AttachmentVersion
  /** The versions in this process's last acknowledged writes of the record and of the table. */
  inRecord?: AttachmentVersion | undefined
  inTable?: AttachmentVersion | undefined
  /** The version in the last write that had no room for all items. It does not count as stored. */
  truncated?: AttachmentVersion | undefined
  readonly clock: WallClock
  /** When the write limit has made up for all writes so far. */
  refilledAt: Instant
  /** Absent if the driver has no table. */
  support?: TableSupport
  /** Present from the first call of `load` until there is a source. It has items once the table is done with. */
  loading?: { items?: readonly DatedItem[] } | undefined
  table?: OpenTable | undefined
  request?: TableRequest | undefined
  /** When the last request for the table has ended. */
  answeredAt: Instant
  /** Present from a failed request until the next successful write. */
  failure?:
    | { readonly reason: string; readonly count: number; readonly retryAt: Instant }
    | undefined
}

/** The table as this process has read it, with its own writes since. */
export interface OpenTable {
  stamp: string | undefined
  head: TableHead
  rows: TableRows
  readonly readAt: Instant
  /** The timeline that was known before the read. Writes on any other must fail. */
  readonly timeline: string | undefined
  /** While loading: the items read so far, and then those to keep. */
  found: DatedItem[]
  /** The length of their texts. */
  foundLength: number
  /** False until the rows have been compared with the whole source, and a write has followed. */
  isCompared: boolean
  /** The steps of that comparison, once it has begun. */
  comparison?: Iterator<void> | undefined
}

export interface TableRequest {
  readonly number: number
  readonly until: Instant
  readonly timeline: string | undefined
  readonly operation: TableOperation
}

export function initialAttachment(now: Instant): AttachmentState {
  return {
    wanted: NO_VERSION,
    clock: new WallClock(),
    refilledAt: now,
    answeredAt: now,
  }
}

export function dated(items: readonly AttachedItem[], at: number | undefined): DatedItem[] {
  return items.map((item) => datedItem(item, at))
}

export function datedItem(item: AttachedItem, at: number | undefined): DatedItem {
  const { id, text, forMs, mayReappear } = item
  return { id, text, forMs, mayReappear, at }
}

/** Call this with each answer about the record. */
export function noteAnswer(
  attachment: AttachmentState,
  { timeOfDay, tableSupport }: RegisterAnswer,
  sentAt: Instant | undefined,
  now: Instant,
): void {
  if (tableSupport !== undefined) attachment.support = tableSupport
  if (timeOfDay === undefined || sentAt === undefined) return
  if (attachment.clock.note(timeOfDay, sentAt, now) && attachment.table)
    compareAgain(attachment.table)
}

export function compareAgain(table: OpenTable): void {
  table.isCompared = false
  table.comparison = undefined
}
