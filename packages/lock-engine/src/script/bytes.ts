/**
 * Value blocks and names as text. `read` turns the text of `write` into the same bytes again.
 *
 *     hello, text:hello     the UTF-8 bytes of the text
 *     hex:00ff              these bytes
 *     count:42              a whole number of 64 bits, in 8 bytes, highest first
 */
import { visible } from '@holdfast/primitives/internal'
import type { ResourceName } from '../model/messages.ts'
import { textOfUtf8, utf8Of } from '../model/names.ts'
import { Fault } from './script-error.ts'

const COUNT_MAX = 2n ** 64n - 1n
const prefixes = /^(text|hex|count):/

/** Parses a token into bytes. */
export function readBytes(text: string): Uint8Array {
  return Uint8Array.from(readName(text), (byte) => byte.charCodeAt(0))
}

/** The shortest human-readable form. */
export function writeBytes(bytes: Uint8Array): string {
  const text = asText(nameOf(bytes))
  if (text !== undefined) return prefixes.test(text) ? `text:${text}` : text
  if (bytes.length !== 8) return writeHex(bytes)
  return `count:${new DataView(bytes.buffer, bytes.byteOffset).getBigUint64(0)}`
}

/** The machine-readable form: always `hex:`. */
export function writeHex(bytes: Uint8Array): string {
  return `hex:${bytes.toHex()}`
}

/** A name in the form of the lock engine: one character for each byte. */
export function readName(text: string): string {
  const prefix = prefixes.exec(text)?.[1]
  const rest = prefix === undefined ? text : text.slice(prefix.length + 1)
  if (prefix === 'hex') return readHex(rest)
  if (prefix === 'count') return readHex(readCount(rest).toString(16).padStart(16, '0'))
  return utf8Of(rest.toWellFormed())
}

/** The name as text, or with `hex:`. A name is never shown as a number. */
export function writeName(name: string): string {
  if (/^[ -~]*$/.test(name) && !prefixes.test(name)) return name
  const bytes = Uint8Array.from(name, (byte) => byte.charCodeAt(0))
  return asText(name) === undefined ? writeHex(bytes) : writeBytes(bytes)
}

/** A resource as commands print and read it: `orders/a`. `orders/a > b` is the resource b below a. */
export function writeResource({ space, path = [], name }: ResourceName): string {
  const [root = '', ...below] = [...path, name].map(writeName)
  return [`${writeName(space)}/${root}`, ...below].join(' > ')
}

function nameOf(bytes: Uint8Array): string {
  return Array.from(bytes, (byte) => String.fromCharCode(byte)).join('')
}

/** `undefined` when the bytes are no UTF-8, or when a terminal would not show them as they are. */
function asText(name: string): string | undefined {
  const text = textOfUtf8(name)
  return text === undefined || visible(text) !== text ? undefined : text
}

function readHex(digits: string): string {
  if (!/^([\da-f]{2})*$/i.test(digits)) {
    throw new Fault(`"${digits}" is not hexadecimal: two digits for each byte, as in hex:00ff`)
  }
  return digits.replace(/../g, (byte) => String.fromCharCode(Number.parseInt(byte, 16)))
}

function readCount(digits: string): bigint {
  const count = /^\d+$/.test(digits) ? BigInt(digits) : COUNT_MAX + 1n
  if (count <= COUNT_MAX) return count
  throw new Fault(`"${digits}" is no count: a whole number, 0 to ${COUNT_MAX}`)
}
