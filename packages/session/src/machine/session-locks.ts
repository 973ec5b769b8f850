import type { NumberMap } from '@holdfast/primitives'
import type { LockEnd } from '../ends.ts'
import type { SessionOutput } from './inputs-outputs.ts'
import type { Asked, LockListener } from './session-words.ts'

/** The tables of a session machine, for its parts. */
export interface SessionLocks {
  readonly held: NumberMap<LockListener | undefined>
  readonly pending: NumberMap<Asked>
  put(output: SessionOutput): void
  lose(lock: number, end: LockEnd): void
}
