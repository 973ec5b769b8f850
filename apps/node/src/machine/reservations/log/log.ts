/** The log of reservations on a voter's disk, and the messages that replicate it. The README has the rules. */
import { type AttachedItem, isAttachedItem } from '@holdfast/membership/internal'
import type { Epoch, Instant, Millis } from '@holdfast/primitives'
import {
  type Check,
  hasShape,
  isFlag,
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

/** The primary begins a new log in each view, which continues an earlier one. A log that has grown long is replaced by a snapshot. */
export interface LogId extends Term {
  readonly generation: number
}

/** An earlier log of the same cluster, whose first `length` batches a later one shares. */
export interface Ancestor extends Omit<LogId, 'cluster'> {
  readonly length: number
}

/** What a node has of a log, for the next one to continue. */
export interface Base {
  readonly id: LogId
  readonly ancestors: readonly Ancestor[]
  readonly batches: readonly Batch[]
  /** When the log's time was 0, on this node's clock. */
  readonly startedAt: Instant
}

export interface LogHeader extends LogId {
  /** The voter takes no log of an earlier view (X3). */
  readonly fence: Term
}

/** The field `reservations` of a node's record. */
export interface StoredLog {
  readonly header: LogHeader
  /** Only ever appended to. A later log shares the objects of the batches that it keeps, so a host need not write those again. */
  readonly batches: readonly Batch[]
  /** How many of the batches belong to this record. */
  readonly length: number
  /** True if the log has ancestors, so that no node of 0.5.0 will have to read it. */
  readonly isContinued?: boolean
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
  /** So many batches give the primary's list at the start of this log. */
  readonly snapshot: number
  /** Sent until the voter has the snapshot. */
  readonly ancestors?: readonly Ancestor[]
  /** The log's time and its size, when the message was sent. */
  readonly atMs?: Millis
  readonly bytes?: number
  readonly batches: readonly Batch[]
}

export interface Read extends Request {
  readonly kind: 'log-read'
  /** How many pages the voter may send. Default 1. */
  readonly pages?: number
}

/** The voter has `length` batches of this log. Once that covers the snapshot, they are on its disk. */
export interface Appended extends LogId {
  readonly kind: 'log-appended'
  readonly disk: string
  /** The voter's limit for reservations, as if it were a member. */
  readonly memory?: number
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
  /** True if another page for the same request follows. */
  readonly hasMore?: boolean
}

export type LogMessage = Append | Appended | Read | Page

/** Limits a batch and a message, so that they share a packet with heartbeats. */
export const BATCH_BYTES: number = 16 * 1_024
export const PAGES_MAX = 128
export const ANCESTORS_MAX = 32

const isChange: Check<LogChange> = (value) => isText(64)(value) || isAttachedItem(value)
const isBatch = hasShape<Batch>({ atMs: isUint(), changes: isListOf(isChange, BATCH_BYTES) }, {})
const [count, disk, batches] = [isUint(), isText(64), isListOf(isBatch, BATCH_BYTES)]
const term = { cluster: isText(64), epoch: count }
const logId = { ...term, generation: count }
const request = { disk, replyTo: isText(1_024), from: count }
const isAncestor = hasShape<Ancestor>({ epoch: count, generation: count, length: count }, {})

const isMessage = isOpenUnion<LogMessage>({
  'log-append': [
    { ...logId, ...request, snapshot: count, batches },
    { ancestors: isListOf(isAncestor, ANCESTORS_MAX), atMs: count, bytes: count },
  ],
  'log-appended': [{ ...logId, disk, length: count }, { memory: count }],
  'log-read': [{ ...term, ...request }, { pages: isUint(PAGES_MAX) }],
  'log-page': [
    { ...term, disk, log: hasShape<LogId>(logId, {}), length: count, from: count, batches },
    { hasMore: isFlag },
  ],
})

export function isLogMessage(message: unknown): message is LogMessage {
  return isMessage(message)
}

/** Negative if `a` is the older one. Only for the logs of one cluster. */
export function compareLogs(a: Omit<LogId, 'cluster'>, b: Omit<LogId, 'cluster'>): number {
  return a.epoch - b.epoch || a.generation - b.generation
}

/** About the size on the wire. */
export function sizeOfChange(change: LogChange): number {
  return typeof change === 'string' ? change.length + 16 : change.text.length + 96
}

export function sizeOfBatches(all: readonly Batch[]): number {
  let bytes = 32 * all.length
  for (const { changes } of all) for (const one of changes) bytes += sizeOfChange(one)
  return bytes
}

/** The heap that a log of this size takes. */
export function memoryOfLog(bytes: number): number {
  return 2 * bytes
}

/** The batches from this index on, cut into at most `count` messages. There is at least one. */
export function pagesOf(
  all: readonly Batch[],
  from: number,
  count: number,
): readonly Pick<Page, 'from' | 'batches'>[] {
  let to = from
  for (let bytes = 0; to < all.length && bytes < BATCH_BYTES; to += 1)
    bytes += sizeOfBatches(all.slice(to, to + 1))
  const page = { from, batches: all.slice(from, to) }
  return to < all.length && count > 1 ? [page, ...pagesOf(all, to, count - 1)] : [page]
}

/** Long work on a log. Each `yield` ends a step, and gets the time of the next. */
export type Steps<Result = void> = Generator<void, Result, Instant>

/** How many changes one step reads. */
export const STEP_CHANGES = 2_000

/** The reservations at the end of a log, with the TTL that was left then. */
export function* replay(all: readonly Batch[]): Steps<Map<string, AttachedItem>> {
  const lastMs = all.at(-1)?.atMs ?? 0
  const items = new Map<string, AttachedItem>()
  let visits = 0
  for (const { atMs, changes } of all) {
    // Both times are rounded down.
    const ageMs = Math.max(0, lastMs - atMs - 1)
    for (const one of changes) {
      if (typeof one === 'string') items.delete(one)
      else items.set(one.id, { ...one, forMs: Math.max(0, one.forMs - ageMs) })
      if (++visits % STEP_CHANGES === 0) yield
    }
  }
  return items
}
