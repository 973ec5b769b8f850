import type { Millis } from '@holdfast/primitives'
import type { LockRange } from './calls.ts'
import type { LockMode } from './lock-mode.ts'

/** The terms of a request or a conversion. */
export interface Terms {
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
  /** The session's number of the call. By it a master knows a conversion that it has carried out already. */
  readonly call?: number | undefined
}
