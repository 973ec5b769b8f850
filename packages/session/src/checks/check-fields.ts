/**
 * Validators for the fields that calls and events have in common.
 *
 * They are slightly more lenient than the lock engine, which refuses an invalid name or value with a reason.
 * A client never sends a call that fails here, because the node would close the channel. It reports the
 * failed check's description to the caller instead.
 */

import * as plain from '@holdfast/primitives/internal'
import { type Check, isShape, isWord, type Shape, worded } from '@holdfast/primitives/internal'
import type {
  LockMode,
  LockRange,
  ResourceName,
  SpaceAttributes,
  ValueBlock,
} from '../model/messages.ts'

export const isFlag: Check<boolean> = worded('true or false', plain.isFlag)
export const isCount: Check<number> = worded('a whole number from 0', plain.isUint())

/** A lone surrogate, half a character, cannot be sent. Nor can a text that begins with a byte order mark. */
export function isSendableText(lengthMax: number, expected: string): Check<string> {
  const isText = plain.isText(lengthMax)
  const isWhole = (text: string): boolean => text.isWellFormed() && !text.startsWith('\ufeff')
  return worded(expected, (value) => isText(value) && isWhole(value as string))
}

export const isMode: Check<LockMode> = isWord<LockMode>({
  NL: true,
  CR: true,
  CW: true,
  PR: true,
  PW: true,
  EX: true,
})

export const isName: Check<string> = isSendableText(512, 'a name of 1 to 255 bytes')
export const isProgramName: Check<string> = isSendableText(64, 'a name of 1 to 64 characters')
export const isHost: Check<string> = isSendableText(64, 'the name of a host, 64 characters at most')
export const isLabel: Check<string> = isSendableText(256, 'a text of 1 to 64 characters')
export const isValue: Check<Uint8Array> = worded(
  'a Uint8Array of 1,024 bytes at most',
  plain.isBytes(4_096),
)

export const isResource: Check<ResourceName> = isShape<ResourceName>(
  { space: isName, name: isName },
  { path: worded('a list of 15 names at most', plain.isListOf(isName, 64)) },
)

/** A bigint is sent in 64 bits, so a larger one would arrive as another number. */
const isOffset: Check<bigint> = worded(
  'a bigint from 0 to 2^64 - 1',
  (value) => typeof value === 'bigint' && value >= 0n && value < 1n << 64n,
)

export const isRange: Check<LockRange> = isShape<LockRange>({ start: isOffset, end: isOffset }, {})

/** A duration in ms, 0 or more. Fractions are allowed. */
export const isMillis: Check<number> = worded(
  'a number of ms, 0 or more',
  (value) => Number.isFinite(value) && (value as number) >= 0,
)

const isMastering = isWord<SpaceAttributes['mastering']>({ directory: true, hash: true })

export const spaceAttributes: Shape<SpaceAttributes>[0] = {
  valueBytes: isCount,
  deadlockMs: isMillis,
  mastering: isMastering,
}

export const isValueBlock: Check<ValueBlock> = isShape<ValueBlock>(
  { bytes: isValue, valid: isFlag, sequence: isCount },
  {},
)
