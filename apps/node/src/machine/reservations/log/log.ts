/** The log of reservations on a voter's disk, and the messages that replicate it. The README has the rules. */
import { type AttachedItem, isAttachedItem } from '@holdfast/membership/internal'
import type { Epoch, Millis } from '@holdfast/primitives'
import {
  type Check,
  hasShape,
  isListOf,
  isOpenUnion,
  isText,
  isUint,
} from '@holdfast/primitives/internal'

/** A new reservation, or the id of one that has ended. */
export type LogChange = AttachedItem | string

export interface Batch {
  /** Since the beginning of the log, by its writer's monotonic clock. TTLs count from here. */
  readonly atMs: Millis
  readonly changes: readonly LogChange[]
}

/** A view of a cluster. */
export interface Term {
  readonly cluster: string
  readonly epoch: Epoch
}

/** A log begins with a snapshot. The primary begins a new one in each view, and when the old one has grown long. */
export interface LogId extends Term {
  readonly generation: number
}

export interface LogHeader extends LogId {
  /** The voter takes no log of an earlier view (X3). */
  readonly fence: Term
}

/** The field `reservations` of a node's record. */
export interface StoredLog {
  readonly header: LogHeader
  /** Only ever appended to, so a host can tell an append from a new log by the identity of this array. */
  readonly batches: readonly Batch[]
  /** How many of the batches belong to this record. */
  readonly length: number
}

interface Request extends Term {
  /** The storage id of the voter that is meant. */
  readonly disk: string
  readonly replyTo: string
  /** The index of the first batch. */
  readonly from: number
}

export interface Append extends Request, LogId {
  readonly kind: 'log-append'
  /** The number of batches in the snapshot. */
  readonly snapshot: number
  readonly batches: readonly Batch[]
}

export interface Read extends Request {
  readonly kind: 'log-read'
}

/** The voter has `length` batches of this log. Once that covers the snapshot, they are on its disk. */
export interface Appended extends LogId {
  readonly kind: 'log-appended'
  readonly disk: string
  readonly length: number
}

/** Answers the `log-read` of this term. */
export interface Page extends Term {
  readonly kind: 'log-page'
  readonly disk: string
  readonly log: LogId
  readonly length: number
  readonly from: number
  readonly batches: readonly Batch[]
}

export type LogMessage = Append | Appended | Read | Page

/** Limits a batch and a message, so that they share a packet with heartbeats. */
export const BATCH_BYTES: number = 16 * 1_024

const isChange: Check<LogChange> = (value) => isText(64)(value) || isAttachedItem(value)
const isBatch = hasShape<Batch>({ atMs: isUint(), changes: isListOf(isChange, BATCH_BYTES) }, {})
const [count, disk, batches] = [isUint(), isText(64), isListOf(isBatch, BATCH_BYTES)]
const term = { cluster: isText(64), epoch: count }
const logId = { ...term, generation: count }
const request = { disk, replyTo: isText(1_024), from: count }

const isMessage = isOpenUnion<LogMessage>({
  'log-append': [{ ...logId, ...request, snapshot: count, batches }, {}],
  'log-appended': [{ ...logId, disk, length: count }, {}],
  'log-read': [{ ...term, ...request }, {}],
  'log-page': [
    { ...term, disk, log: hasShape<LogId>(logId, {}), length: count, from: count, batches },
    {},
  ],
})

export function isLogMessage(message: unknown): message is LogMessage {
  return isMessage(message)
}

/** Negative if `a` is the older one. Only for the logs of one cluster. */
export function compareLogs(a: LogId, b: LogId): number {
  return a.epoch - b.epoch || a.generation - b.generation
}

/** About the size on the wire. */
export function sizeOfChange(change: LogChange): number {
  return typeof change === 'string' ? change.length + 4 : change.text.length + 96
}

/** The batches from this index on that fit into one message. */
export function pageOf(all: readonly Batch[], from: number): readonly Batch[] {
  let [to, bytes] = [from, 0]
  for (; to < all.length && bytes < BATCH_BYTES; to += 1)
    bytes = (all[to] as Batch).changes.reduce((sum, one) => sum + sizeOfChange(one), bytes + 32)
  return all.slice(from, to)
}

/** The reservations at the end of a log, with the TTL that was left then. */
export function replay(all: readonly Batch[]): readonly AttachedItem[] {
  const lastMs = all.at(-1)?.atMs ?? 0
  const items = new Map<string, AttachedItem>()
  for (const { atMs, changes } of all) {
    // Both times are rounded down.
    const ageMs = Math.max(0, lastMs - atMs - 1)
    for (const one of changes) {
      if (typeof one === 'string') items.delete(one)
      else items.set(one.id, { ...one, forMs: Math.max(0, one.forMs - ageMs) })
    }
  }
  return [...items.values()]
}
