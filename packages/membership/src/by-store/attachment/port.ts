/** The attachment as the layer above sees it. */
import type { Epoch, Instant } from '@holdfast/primitives'
import {
  type AttachedItem,
  type AttachmentChange,
  type AttachmentPort,
  RECORD_ITEM_BYTES_MAX,
} from '../../model/attachment.ts'
import type { StoreState } from '../store-state.ts'
import { foundAttachment, isBefore, newest } from './in-record.ts'
import { compareAgain, dated, datedItem } from './state.ts'

export function attachmentPort(state: StoreState): AttachmentPort {
  const { attachment, register, timers } = state
  const isTableRequired = (): boolean => register.found?.record?.attachment?.table === 'required'
  return {
    stored() {
      const { inRecord, inTable, truncated } = attachment
      const version = isTableRequired() ? inTable : inRecord // I2
      return version && truncated && !isBefore(truncated, version) ? undefined : version
    },
    update(source, now, changes) {
      attachment.source = source
      attachment.loading = undefined
      if (changes?.length !== 0 || source.era !== attachment.wanted.era)
        attachment.wanted = newest(source)
      noteChanges(state, changes, now)
      if (attachment.request === undefined && state.leader?.node === state.self.node)
        timers.set('table', now)
    },
    load: (epoch, now) => load(state, epoch, now),
    loaded() {
      const { found = [], foundLength = 0 } = attachment.table ?? {}
      return { count: found.length, length: foundLength }
    },
    capacity() {
      const isInRecord = !isTableRequired() && attachment.failure !== undefined
      return attachment.support?.hasRows && !isInRecord ? undefined : RECORD_ITEM_BYTES_MAX
    },
  }
}

function noteChanges(
  { attachment: { table, clock, support } }: StoreState,
  changes: readonly AttachmentChange[] | undefined,
  now: Instant,
): void {
  if (table === undefined) return
  if (changes === undefined) compareAgain(table)
  else if ((table.isCompared || table.comparison) && support?.hasRows)
    for (const { id, item } of changes)
      table.rows.set(id, item && datedItem(item, clock.dateOf(now)))
}

/** Omits no item that is still stored, even if it has expired. A later process with a slower clock would bring it back. */
function load(state: StoreState, epoch: Epoch, now: Instant): Iterable<AttachedItem> | undefined {
  const { attachment, register, memory } = state
  const [view, own] = [register.found?.record?.view, memory.view]
  if (view === undefined || view.clusterId !== own?.clusterId || view.epoch < epoch) {
    state.visibility.readAt ??= now + state.timing.retryMs
    return undefined
  }
  const { at, items = [], table } = foundAttachment(state, own) ?? {}
  const hasTable = table !== undefined && attachment.support !== undefined
  if (hasTable && attachment.loading === undefined) {
    attachment.loading = {}
    state.timers.set('table', now)
  }
  const loaded = hasTable ? attachment.loading?.items : dated(items, at)
  return loaded?.values().map((item) => attachment.clock.aged(item, now))
}
