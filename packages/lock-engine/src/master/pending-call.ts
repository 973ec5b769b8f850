/**
 * What a master knows of a call that it has not answered finally: its place in the queue, and *corrections*. A
 * correction tells the holder that its lock changed during a conversion. The lock went down to NL, or an old master
 * granted the conversion. Each answer of the master carries the corrections.
 */
import { defined } from '@holdfast/primitives/internal'
import type { Held } from '../protocol/lock-messages.ts'
import type { DueWrite, PendingCall } from './copy-fields.ts'
import type { MasterCopy } from './resource.ts'

const plain: PendingCall = { order: 0, demoted: false, inDoubt: undefined }

/** The place of a queued call in its queue. */
export function orderOf({ pending = plain }: MasterCopy): number {
  return pending.order
}

export function noteOrder(copy: MasterCopy, order: number): void {
  const { demoted, inDoubt } = copy.pending ?? plain
  copy.pending = { order, demoted, inDoubt }
}

/** The conversion has made the lock go down to NL. */
export function noteDemoted(copy: MasterCopy): void {
  copy.pending = { ...(copy.pending ?? plain), demoted: true }
}

/** An old master may have carried the conversion out. */
export function noteInDoubt(copy: MasterCopy, write: DueWrite): void {
  copy.pending = { ...(copy.pending ?? plain), inDoubt: write }
}

/** The fields of an answer that correct the holder: the way down to NL, and a grant by an old master. */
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

/** The call has ended, and its answer has told the holder what the lock has. */
export function forgetPending(copy: MasterCopy): void {
  copy.pending = undefined
}
