/**
 * What a member does on finding a *rival* record: that of a younger cluster with the same name.
 *
 * Either a successor has taken over, or the store was replaced by a copy on which another cluster has run.
 * Invariant: a successor waits for this member's lease to expire. So if the lease is valid and the record is
 * not waiting for it, the record is from another history, and the member treats it like a restored backup.
 *
 * If the members stepped down one by one instead, the first to restart could bootstrap a cluster on that
 * record while the others still had leases.
 */
import type { Epoch } from '@holdfast/primitives'
import { FOUNDED_MAX } from '../model/limits.ts'
import type { SharedRecord } from '../model/shared-record.ts'
import { keepaliveMs } from '../model/store-timing.ts'
import { isMember, isSameProcess, type View } from '../model/view.ts'
import { leapAfter } from '../rules/era.ts'
import { withStoreParameters } from './plan.ts'
import { hasLease, type StoreState, storeParametersOf } from './store-state.ts'

export function isRival(record: SharedRecord | undefined, own: View): boolean {
  if (record === undefined) return false
  const { clusterId, founded, epoch } = record.view
  return clusterId !== own.clusterId && founded + epoch >= own.founded + own.epoch
}

/** True when the rival may be a successor, or is still running. `before`: the record that this member found last. */
export function mustYieldTo(
  state: StoreState,
  { view, active, stamp }: SharedRecord,
  before: SharedRecord | undefined,
): boolean {
  const isGhost = view.ghosts.some((ghost) => isSameProcess(ghost, state.self))
  const isAwaited = isGhost && active < view.epoch && storeParametersOf(view).longestMs > 0
  const isRunning = before?.view.clusterId === view.clusterId && before.stamp !== stamp
  return !hasLease(state) || isMember(view, state.self) || isAwaited || isRunning
}

/** False for a rival's record until its members, if it has any, have had time to show that they run. */
export function mayOverwrite({ register: { found }, now }: StoreState, own: View): boolean {
  if (found?.record === undefined || !isRival(found.record, own)) return true
  const { view } = found.record
  return (
    view.members.length === 0 || now >= found.since + 1.5 * keepaliveMs(storeParametersOf(view))
  )
}

/**
 * A successor of `own`. The data in a copy has seen the rival's fencing tokens, so the era must exceed the
 * rival's, regardless of the local clock.
 */
export function leapOverRecord(state: StoreState, own: View, epoch: Epoch): View {
  const next = leapAfter(state, own, epoch, state.activeEpoch >= own.epoch)
  const found = state.register.found?.record?.view ?? own
  const above = Math.min(FOUNDED_MAX, found.founded + found.epoch + 1 - epoch)
  return { ...next, founded: Math.max(next.founded, above) }
}

/** A copy's journal may date evictions of these members, so none of a rival's epochs may come again. */
export function lastEpochOf({ register: { found } }: StoreState, own: View): Epoch {
  return Math.max(own.epoch, (isRival(found?.record, own) && found?.record?.view.epoch) || 0)
}

/** The view that a member writes back if it hears all others. */
export function viewToPutBack(state: StoreState, own: View): View {
  if (!isRival(state.register.found?.record, own)) return own
  const next = leapOverRecord(state, own, lastEpochOf(state, own) + 1)
  return withStoreParameters(state, own, { ...next, reason: 'the store was replaced by a copy' })
}
