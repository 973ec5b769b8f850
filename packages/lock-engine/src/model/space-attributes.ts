import { valueBytesMax } from './limits.ts'

/** The attributes of a lockspace. Every session that opens it agrees on them. */
export interface SpaceAttributes {
  /** Largest value block, bytes: 0 to 1,024. Default 1,024. */
  readonly valueBytes: number
  /** How long a call waits before the deadlock search looks at it, ms; 0: never. Default 1,000. */
  readonly deadlockMs: number
  /**
   * Which node masters a new name: its first user, or the node that the hash of the name gives. Default
   * `directory`.
   */
  readonly mastering: 'directory' | 'hash'
}
export const defaultAttributes: SpaceAttributes = {
  valueBytes: valueBytesMax,
  deadlockMs: 1000,
  mastering: 'directory',
}
