/**
 * What a master knows of a call that it has not answered finally: its place in the queue, and *corrections*. A
 * correction tells the holder that its lock changed during a conversion. The lock went down to NL, or an old master
 * granted the conversion. Each answer of the master carries the corrections.
 */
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
  const { pending: { demoted, inDoubt } = plain, granted, range, token, resource } = copy
  if (inDoubt === undefined || granted === undefined) return demoted ? { demoted } : {}
  const { valid, sequence } = resource.value
  const held: Held = {
    mode: granted,
    ...(range === undefined ? {} : { range }),
    ...(token === undefined ? {} : { token }),
    valid,
    sequence,
  }
  return demoted ? { demoted, held } : { held }
}

/** The call has ended, and its answer has told the holder what the lock has. */
export function forgetPending(copy: MasterCopy): void {
  copy.pending = undefined
}
