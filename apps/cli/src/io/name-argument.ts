import { createHash } from 'node:crypto'
import { nameOfBytes, nameOfText } from '@holdfast/client'
import { Fault, readBytes } from '@holdfast/lock-engine/internal/script'
import { encodingFault } from '@holdfast/primitives/internal'
import { usageError } from './exit-code.ts'
import { warnOn } from './warning.ts'

/**
 * Reads a name in the form of the tables: text, or `hex:` and bytes. `what` says where the name was given, for
 * errors.
 */
export function readGivenName(what: string, text: string): Uint8Array {
  return orUsage(what, text, () => {
    const whole = readBytes(text)
    const isLongText = whole.length > NAME_BYTES_MAX && Buffer.from(text).equals(whole)
    return checked(isLongText ? readBytes(shortName(text)) : whole)
  })
}

/** Reads the name of a lockspace in the same form. No command shortens it. */
export function readGivenSpace(text: string): Uint8Array {
  return orUsage('--space', text, () => checked(readBytes(text)))
}

const NAME_BYTES_MAX = 255

/**
 * The lock name for a string of any length. A long string keeps its prefix, and its hash replaces the rest.
 * The mapping must be stable across releases. Leaves `reserved` bytes free for a suffix.
 */
export function shortName(text: string, reserved = 0): string {
  if (Buffer.byteLength(text) + reserved <= NAME_BYTES_MAX) return text
  const { read } = new TextEncoder().encodeInto(text, new Uint8Array(128))
  return `${text.slice(0, read)}...${createHash('sha256').update(text).digest('hex')}`
}

/** Throws unless the text can be used as a name. */
export function assertName(what: string, text: string): void {
  orUsage(what, text, () => nameOfText(text))
}

/** Throws unless the bytes can be used as a name. */
function checked(bytes: Uint8Array): Uint8Array {
  nameOfBytes(bytes)
  return bytes
}

function orUsage<Result>(what: string, text: string, read: () => Result): Result {
  // Such a name works, but is another lock than the same letters in UTF-8.
  const problem = encodingFault(text)
  if (problem !== undefined) warnOn(process.argv.includes('--json'))(`${what} ${problem}`)
  try {
    return read()
  } catch (cause) {
    if (!(cause instanceof TypeError) && !Fault.is(cause)) throw cause
    const shown = text.length > SHOWN_MAX ? `${text.slice(0, SHOWN_MAX)}...` : text
    const sentence = `${what} "${shown}" is no name: ${cause.message}`
    throw usageError(sentence, { cause })
  }
}

/** How many characters of an invalid name are shown. */
const SHOWN_MAX = 32
