/**
 * Keeps the attachment (`../model/attachment.ts`) in the record.
 *
 * Invariants:
 * - A write never replaces the attachment by an older version. Otherwise a lagging member's keepalive write
 *   would undo a change that the layer above has reported as stored.
 * - Of a record that may lack acknowledged writes, only the items that may reappear count. The removal of any
 *   other may be among the lost writes. Surviving members write their own copy back.
 * - `load` omits no item that is still stored, even if it has expired by this machine's wall clock. A later
 *   process with a slower clock would bring it back.
 */
import type { Instant, Millis } from '@holdfast/primitives'
import {
  type Attachment,
  type AttachmentPort,
  type AttachmentSource,
  type AttachmentVersion,
  attachmentOf,
} from '../model/attachment.ts'
import { precedes } from '../model/shared-record.ts'
import type { View } from '../model/view.ts'
import { isLeader } from '../rules/state.ts'
import { isOutdated } from './dead-processes.ts'
import { lostBefore } from './failover.ts'
import type { StoreState } from './store-state.ts'
import { isOffTimeline } from './timeline.ts'

export function attachmentPort(state: StoreState): AttachmentPort {
  const { attachment, register, timers } = state
  return {
    stored: () => attachment.stored,
    update(source, now) {
      attachment.source = source
      if (register.open === undefined && mustWriteAttachment(state)) timers.set('register', now)
    },
    load(epoch, now) {
      const [view, own] = [register.found?.record?.view, state.memory.view]
      if (view !== undefined && view.clusterId === own?.clusterId && view.epoch >= epoch) {
        const { at, items = [] } = foundAttachment(state, own) ?? {}
        const ageMs = msSince(state, at, now)
        return items.map((item) => ({ ...item, forMs: Math.max(0, item.forMs - ageMs) }))
      }
      state.visibility.readAt ??= now + state.timing.retryMs
      return undefined
    },
  }
}

/** Only the leader writes for a change, so that such writes never compete with a view. */
export function mustWriteAttachment(state: StoreState): boolean {
  const { view } = state.memory
  if (view === undefined || !isLeader(state)) return false
  const found = foundAttachment(state, view)
  const own = ownUnlessOlder(state, found)
  return own !== undefined && (isBefore(state.attachment.stored, own) || isBefore(found, own))
}

/** The attachment for a write of this view. */
export function nextAttachment(state: StoreState, view: View): Attachment | undefined {
  const found = foundAttachment(state, view)
  // The store may have refused the record for its size. That must not stop views and keepalive writes.
  const own = state.register.failure?.isOfWrite ? undefined : ownUnlessOlder(state, found)
  if (own !== undefined) return attachmentOf(own, writeTime(state), own.items(state.now))
  if (found === undefined || state.attachment.source !== undefined) return found
  // What has expired during the downtime goes with the first view, so that it denies no call.
  const ageMs = msSince(state, found.at, state.now)
  return attachmentOf(
    found,
    found.at,
    found.items.filter(({ forMs }) => forMs > ageMs),
  )
}

/**
 * The wall clock was read, in whole ms, at some time between the request and now. Writers use the upper bound
 * and readers the lower one, so that a stall of either never shortens a TTL.
 */
export function noteWallClock(state: StoreState, timeOfDay: number, sentAt: Instant): void {
  state.attachment.clockOffset = { min: timeOfDay - state.now, max: timeOfDay + 1 - sentAt }
}

function writeTime({ attachment: { clockOffset }, now }: StoreState): number | undefined {
  return clockOffset && Math.max(0, Math.ceil(clockOffset.max + now))
}

/** Never negative, so a clock that is behind adds nothing to a TTL. */
function msSince(state: StoreState, at: number | undefined, now: Instant): Millis {
  const { clockOffset } = state.attachment
  if (at === undefined || clockOffset === undefined) return 0
  return Math.max(0, Math.floor(clockOffset.min + now) - at)
}

function ownUnlessOlder(
  { attachment: { source } }: StoreState,
  found: Attachment | undefined,
): AttachmentSource | undefined {
  if (source === undefined || (found !== undefined && isBefore(source, found))) return undefined
  const isUnused = source.serial === 0 && source.isEmpty && !found?.items.length
  return isUnused ? undefined : source
}

/** What counts of the stored attachment, for a process that has or writes this view. */
function foundAttachment(state: StoreState, view: View): Attachment | undefined {
  const { found } = state.register
  const record = found?.record
  if (found === undefined || record?.attachment === undefined) return undefined
  const isNewCluster = record.view.clusterId !== view.clusterId
  const mayLackWrites =
    state.visibility.behind !== undefined ||
    isOffTimeline(state, record.view) ||
    (isNewCluster &&
      (lostBefore(state, found) > Number.NEGATIVE_INFINITY || isOutdated(state, record)))
  if (!mayLackWrites) return record.attachment
  const { at, items } = record.attachment
  return attachmentOf(
    { era: 0, serial: 0 },
    at,
    items.filter((one) => one.mayReappear),
  )
}

function isBefore(a: AttachmentVersion | undefined, b: AttachmentVersion): boolean {
  return a === undefined || precedes(a, b)
}
