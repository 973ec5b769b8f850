import type { LockMode } from './lock-mode.ts'
import type { ValueBlock } from './messages.ts'

/** The effect on the value block when a lock goes from one mode to another. */
export type ValueMove =
  /** The caller gets the resource's value. */
  | 'read'
  /** The resource gets the caller's value. */
  | 'write'
  | 'nothing'

/**
 * The value block table (Linux fs/dlm lock.c, dlm_lvb_operations; VMS $ENQ has the same cells). Rows:
 * mode before; columns NL CR CW PR PW EX: mode granted. A new lock always reads.
 */
const table: Readonly<Record<LockMode, string>> = {
  NL: 'rrrrrr',
  CR: '-rrrrr',
  CW: '--rrrr',
  PR: '---rrr',
  PW: 'wwwwwr',
  EX: 'wwwwww',
}

const columns = 'NL CR CW PR PW EX'.split(' ')

/** Says what happens to the value block between two modes. `before` is `undefined` for a new lock. */
export function valueMove(before: LockMode | undefined, after: LockMode): ValueMove {
  if (before === undefined) return 'read'
  const cell = table[before][columns.indexOf(after)]
  if (cell === 'r') return 'read'
  return cell === 'w' ? 'write' : 'nothing'
}

/** Before the first write. */
export const emptyValue: ValueBlock = { bytes: new Uint8Array(0), sequence: 0, valid: true }

/** A defensive copy of bytes passed to or from a session, which may mutate its own. */
export function copyBytes(bytes: Uint8Array): Uint8Array {
  return new Uint8Array(bytes)
}

export function written(value: ValueBlock, bytes: Uint8Array): ValueBlock {
  return { bytes, sequence: value.sequence + 1, valid: true }
}

/** Marks a value not valid. The last known bytes stay. Only a write makes the value valid again. */
export function invalidated(value: ValueBlock): ValueBlock {
  return { bytes: value.bytes, sequence: value.sequence + 1, valid: false }
}
