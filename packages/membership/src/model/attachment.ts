/** The *attachment*: expiring items that the layer above keeps in the store, beside the view. */
import type { Epoch, Instant, Millis } from '@holdfast/primitives'
import {
  type Check,
  hasShape,
  isFlag,
  isListOf,
  isOneOf,
  isText,
  isUint,
} from '@holdfast/primitives/internal'

/** One item of an attachment. Its id and text are opaque to membership. */
export interface AttachedItem {
  readonly id: string
  readonly text: string
  /** The remaining TTL. */
  readonly forMs: Millis
  /** True if the item does no harm when it comes back after its removal, because the store has lost writes. */
  readonly mayReappear: boolean
}

/** Orders the states of an attachment: by era, then by serial. */
export interface AttachmentVersion {
  /** `founded + epoch` of a view. */
  readonly era: number
  /** The number of changes in that view. */
  readonly serial: number
}

/** Covers the items' text, too. A new optional field keeps the number, and any other change takes the next. */
const ATTACHMENT_FORMAT = 1

/** Expiring items that the layer above keeps in the store's record. */
export interface Attachment extends AttachmentVersion {
  readonly format: 1
  /** The writer's wall clock, in ms since 1970. The items' TTLs count from then. */
  readonly at?: number
  /** FNV-1a of the items, whose text membership cannot validate. */
  readonly checksum: number
  readonly items: readonly AttachedItem[]
  /**
   * Present if a table beside the record has the items instead, provided that it has reached this version.
   * With `optional`, this list counts if the table is older or unavailable.
   */
  readonly table?: 'optional' | 'required'
}

/** The new state of one item. Without `item` it is gone. */
export interface AttachmentChange {
  readonly id: string
  readonly item?: AttachedItem | undefined
}

/** A member's own copy of the attachment. */
export interface AttachmentSource extends AttachmentVersion {
  readonly isEmpty: boolean
  /** The caller may take many turns to read them, while they change. So it gives a clock. */
  items(now: () => Instant): Iterable<AttachedItem>
}

/** A member's access to the attachment in its store. */
export interface AttachmentPort {
  /** The version in the last acknowledged write of this process, if that had room for all items. */
  stored(): AttachmentVersion | undefined
  /** Call this after each change of the source, and of its era. The leader writes it at once. Without `changes`, any item may differ. */
  update(source: AttachmentSource, now: Instant, changes?: readonly AttachmentChange[]): void
  /** How many bytes of items, as JSON, the store takes from this process. `undefined`: any number. */
  capacity?(): number | undefined
  /** The items in a record of that view or a later one, with the TTL that is left now. `undefined` until such a record has been read. */
  load(epoch: Epoch, now: Instant): Iterable<AttachedItem> | undefined
  /** How many items an unfinished load has in memory, and the length of their texts. */
  loaded?(): { readonly count: number; readonly length: number }
}

/** Validates an item from a peer or from the store. */
export const isAttachedItem: Check<AttachedItem> = hasShape<AttachedItem>(
  { id: isText(64), text: isText(16_384), forMs: isUint(), mayReappear: isFlag },
  {},
)

const isAttachment = hasShape<Attachment>(
  {
    format: isOneOf([ATTACHMENT_FORMAT]),
    checksum: isUint(),
    era: isUint(),
    serial: isUint(),
    items: isListOf(isAttachedItem, 65_536),
  },
  { at: isUint(), table: isOneOf(['optional', 'required']) },
)

/** The stored form of these items, with their checksum. */
export function attachmentOf(
  { era, serial }: AttachmentVersion,
  at: number | undefined,
  items: readonly AttachedItem[],
): Attachment {
  return {
    format: ATTACHMENT_FORMAT,
    era,
    serial,
    ...(at !== undefined && { at }),
    checksum: checksumOf(items),
    items,
  }
}

function checksumOf(items: readonly AttachedItem[]): number {
  return hashOf(
    items.map(({ id, text, forMs, mayReappear }) => [id, text, forMs, mayReappear]).join(),
  )
}

/** FNV-1a. */
export function hashOf(all: string): number {
  let hash = 0x811c9dc5
  for (let at = 0; at < all.length; at += 1) hash = Math.imul(hash ^ all.charCodeAt(at), 0x01000193)
  return hash >>> 0
}

/** The room for items in one record. */
export const RECORD_ITEM_BYTES_MAX: number = 256 * 1_024

/** The bytes that the item takes in a record, in UTF-8. */
export function sizeOfItem({ id, text, forMs, mayReappear }: AttachedItem): number {
  const json = JSON.stringify({ id, text, forMs, mayReappear })
  const more = (pattern: RegExp): number => json.match(pattern)?.length ?? 0
  return json.length + 1 + more(/[\u0080-\uffff]/g) + more(/[\u0800-\ud7ff\ue000-\uffff]/g)
}

/** An error message for the operator if this release cannot use a stored attachment. */
export function attachmentRefusal(value: unknown): string | undefined {
  if (value === undefined) return undefined
  const { checksum, items } = Object(value) as Attachment
  if (isAttachment(value) && checksum === checksumOf(items)) return undefined
  return unusableItems(value)
}

/** `value`: the attachment, or the head of its table. */
export function unusableItems(value: unknown): string {
  const { format } = Object(value) as { readonly format?: unknown }
  const subject = 'the tickets and runOnce markers in the store'
  if (typeof format === 'number' && format > ATTACHMENT_FORMAT)
    return `${subject} have format ${format}, and this release reads format ${ATTACHMENT_FORMAT}: run the release that wrote them`
  return `${subject} are damaged: to give them up, stop all nodes and delete the field "attachment" of the record`
}
