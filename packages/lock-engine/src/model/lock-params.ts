import type { Millis } from '@holdfast/primitives'
import type { LockRange } from './calls.ts'
import type { LockMode } from './lock-mode.ts'

/** The parameters of a request or conversion. */
export interface LockParams {
  readonly mode: LockMode
  readonly flags: number
  /** Absent: all of the resource. */
  readonly range?: LockRange
  /** Absent: the default priority. */
  readonly priority?: number
  /** Absent: the default of all lockspaces. */
  readonly deadlockMs?: Millis
  /** The value for a conversion that writes the value block. */
  readonly value?: Uint8Array
  /** The session's call number. Lets a master recognize a conversion that it has already executed. */
  readonly call?: number | undefined
}
