/** The attachment in the record: a reference to the table, or else the items. The README has the rules. */
import type { Instant } from '@holdfast/primitives'
import {
  type Attachment,
  type AttachmentSource,
  type AttachmentVersion,
  attachmentOf,
} from '../../model/attachment.ts'
import { toAsciiJson } from '../../model/json.ts'
import { precedes } from '../../model/shared-record.ts'
import { NO_VERSION } from '../../model/table.ts'
import type { View } from '../../model/view.ts'
import { isLeader } from '../../rules/state.ts'
import { isOutdated } from '../dead-processes.ts'
import { lostBefore } from '../failover.ts'
import type { StoreState } from '../store-state.ts'
import { isOffTimeline } from '../timeline.ts'
import { chargeWrite, fitting, writeAllowedAt } from './store-limits.ts'

export function mayUseTable({ attachment }: StoreState): boolean {
  return attachment.support !== undefined
}

/** When the record must be written for the attachment. Only the leader does so, and thus never competes with a view. */
export function attachmentDueAt(state: StoreState): Instant {
  const [{ view }, { failure, inRecord, wanted }] = [state.memory, state.attachment]
  if (view === undefined || !isLeader(state)) return Number.POSITIVE_INFINITY
  const found = foundAttachment(state, view)
  if (refersToTable(state, found))
    return found?.table === 'required' ? Number.POSITIVE_INFINITY : state.now
  const awaitsTable = mayUseTable(state) && failure === undefined
  const own = awaitsTable ? undefined : ownUnlessOlder(state, found)
  const due = own && wanted
  const isDue = due !== undefined && (isBefore(inRecord, due) || isBefore(found, due))
  return isDue ? writeAllowedAt(state) : Number.POSITIVE_INFINITY
}

/** The attachment for a write of this view. */
export function nextAttachment(state: StoreState, view: View): Attachment | undefined {
  const {
    attachment: { source, clock },
    now,
  } = state
  const found = foundAttachment(state, view)
  if (refersToTable(state, found)) return referenceToTable(state, view, found)
  // The store may have refused the record for its size. That must not stop views and keepalive writes.
  const own = state.register.failure?.isOfWrite ? undefined : ownUnlessOlder(state, found)
  if (own !== undefined) {
    const next = attachmentOf(own, clock.dateOf(now), fitting(state, own))
    if (writeAllowedAt(state) <= now) chargeWrite(state, [toAsciiJson(next)])
    return mayUseTable(state) ? { ...next, table: 'optional' } : next
  }
  if (found === undefined || source !== undefined) return found
  // What has expired during the downtime goes with the first view, so that it denies no call.
  const left = found.items.filter((item) => clock.aged({ ...item, at: found.at }, now).forMs > 0)
  return { ...found, ...attachmentOf(found, found.at, left) }
}

/** The record gives its items up only once the table has them. */
function refersToTable(state: StoreState, found: Attachment | undefined): boolean {
  if (!mayUseTable(state)) return false
  return found?.table === 'required' || !isBefore(state.attachment.inTable, found ?? NO_VERSION)
}

function referenceToTable(
  state: StoreState,
  view: View,
  found: Attachment | undefined,
): Attachment {
  const { source, inTable, clock } = state.attachment
  const lost = mayLackWrites(state, view) ? aboveLostWrites(state, view) : undefined
  // An idle cluster keeps the record's text, which etcd then does not store again.
  const at = inTable === undefined || source?.isEmpty ? found?.at : clock.dateOf(state.now)
  return { ...attachmentOf(newest(found, inTable, lost), at, []), table: 'required' }
}

/** The member's copy, unless it would undo a change (I1), or nobody has used the attachment. */
export function ownUnlessOlder(
  { attachment: { source } }: StoreState,
  found: Attachment | undefined,
): AttachmentSource | undefined {
  if (source === undefined || (found !== undefined && isBefore(source, found))) return undefined
  const isUnused = source.serial === 0 && source.isEmpty && !(found?.table ?? found?.items.length)
  return isUnused ? undefined : source
}

/** What counts of the stored attachment, for a process that has or writes this view (I3). */
export function foundAttachment(state: StoreState, view: View): Attachment | undefined {
  const stored = state.register.found?.record?.attachment
  if (stored === undefined || !mayLackWrites(state, view)) return stored
  if (stored.table === 'required') return { ...stored, ...aboveLostWrites(state, view) }
  return attachmentOf(
    NO_VERSION,
    stored.at,
    stored.items.filter((one) => one.mayReappear),
  )
}

function mayLackWrites(state: StoreState, view: View): boolean {
  const { found } = state.register
  if (found?.record === undefined) return true
  const isNewCluster = found.record.view.clusterId !== view.clusterId
  return (
    state.visibility.behind !== undefined ||
    isOffTimeline(state, found.record.view) ||
    (isNewCluster &&
      (lostBefore(state, found) > Number.NEGATIVE_INFINITY || isOutdated(state, found.record)))
  )
}

/** A member has applied every committed change. */
function aboveLostWrites({ attachment }: StoreState, view: View): AttachmentVersion {
  return newest(attachment.source, firstVersionIn(view))
}

export function firstVersionIn({ founded, epoch }: View): AttachmentVersion {
  return { era: founded + epoch, serial: 0 }
}

export function newest(...versions: readonly (AttachmentVersion | undefined)[]): AttachmentVersion {
  const { era, serial } = versions.reduce<AttachmentVersion>(
    (a, b) => (b && precedes(a, b) ? b : a),
    NO_VERSION,
  )
  return { era, serial }
}

export function isBefore(a: AttachmentVersion | undefined, b: AttachmentVersion): boolean {
  return a === undefined || precedes(a, b)
}
