/** The *attachment*: expiring items that the layer above keeps in the store's record, beside the view. */
import type { Epoch, Instant, Millis } from '@holdfast/primitives'
import {
  type Check,
  hasShape,
  isFlag,
  isListOf,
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

/** Expiring items that the layer above keeps in the store's record. */
export interface Attachment extends AttachmentVersion {
  readonly items: readonly AttachedItem[]
}

/** A member's own copy of the attachment, which membership reads for each write. */
export interface AttachmentSource extends AttachmentVersion {
  readonly isEmpty: boolean
  items(now: Instant): readonly AttachedItem[]
}

/** A member's access to the attachment in its store. */
export interface AttachmentPort {
  /** The version in the last acknowledged write of this process. */
  stored(): AttachmentVersion | undefined
  /** Call this after each change of the source. The leader writes it at once. */
  update(source: AttachmentSource, now: Instant): void
  /** The items in a record of that view or a later one. `undefined` until such a record has been read. */
  load(epoch: Epoch, now: Instant): readonly AttachedItem[] | undefined
}

export const isAttachedItem: Check<AttachedItem> = hasShape<AttachedItem>(
  { id: isText(64), text: isText(16_384), forMs: isUint(), mayReappear: isFlag },
  {},
)

export const isAttachment: Check<Attachment> = hasShape<Attachment>(
  { era: isUint(), serial: isUint(), items: isListOf(isAttachedItem, 65_536) },
  {},
)
