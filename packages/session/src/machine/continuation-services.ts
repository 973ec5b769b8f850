/** What a continuation needs from its session. */
import type { Instant, NumberMap } from '@holdfast/primitives'
import type { LockEnd, SessionEnd } from '../ends.ts'
import type { BackupLimits } from './backed-locks.ts'
import type { SurvivalOptions } from './machine-face.ts'
import type { SentCall } from './outgoing.ts'
import type { Asked, CompletionEvent, LockListener, SessionOutput } from './session-words.ts'
import type { Trust } from './trust.ts'

/** The services of the session that the continuation uses. */
export interface ContinuationServices {
  readonly held: NumberMap<LockListener | undefined>
  readonly pending: NumberMap<Asked>
  readonly trust: Trust
  nextNumber(): number
  put(output: SessionOutput): void
  /** Sends a call, behind those that wait to be sent. */
  send(call: SentCall): void
  /** Makes a call of the program. */
  call(asked: Asked, now: Instant): void
  complete(completion: CompletionEvent): void
  lose(lock: number, end: LockEnd): void
  end(end: SessionEnd): void
  /** Ends the session, and tells the node that it may free the locks. */
  stop(end: SessionEnd): void
}

export interface ContinuationOptions {
  readonly survival: SurvivalOptions | undefined
  /** `undefined`: no lock gets a backup. */
  readonly backups: BackupLimits | undefined
  readonly mayBreak: boolean
}
