/**
 * The master's state for a call that has no final reply yet: its queue position, and *corrections*. A
 * correction informs the holder that its lock changed during a conversion: it was demoted to NL, or a
 * previous master granted the conversion. Every reply carries the corrections.
 */
import { defined } from '@holdfast/primitives/internal'
import type { Held } from '../protocol/lock-messages.ts'
import type { DueWrite, PendingCall } from './copy-fields.ts'
import type { MasterCopy } from './resource.ts'

const plain: PendingCall = { order: 0, demoted: false, inDoubt: undefined }

/** The queue position of a queued call. */
export function orderOf({ pending = plain }: MasterCopy): number {
  return pending.order
}

export function noteOrder(copy: MasterCopy, order: number): void {
  const { demoted, inDoubt } = copy.pending ?? plain
  copy.pending = { order, demoted, inDoubt }
}

/** The conversion has demoted the lock to NL. */
export function noteDemoted(copy: MasterCopy): void {
  copy.pending = { ...(copy.pending ?? plain), demoted: true }
}

/** An old master may have carried the conversion out. */
export function noteInDoubt(copy: MasterCopy, write: DueWrite): void {
  copy.pending = { ...(copy.pending ?? plain), inDoubt: write }
}

/** The reply fields that correct the holder's state: a demotion to NL, and a grant by a previous master. */
export function correctionsOf(copy: MasterCopy): {
  readonly demoted?: boolean
  readonly held?: Held
} {
  const { demoted, inDoubt } = copy.pending ?? plain
  const held = inDoubt && heldOf(copy)
  return { ...(demoted && { demoted }), ...(held && { held }) }
}

/** What the lock has now. */
export function heldOf({ granted: mode, range, token, resource }: MasterCopy): Held | undefined {
  const { valid, sequence } = resource.value
  return mode && defined<Held>({ mode, range, token, valid, sequence })
}

/** The call has ended, and its reply carried the lock's current state. */
export function forgetPending(copy: MasterCopy): void {
  copy.pending = undefined
}
