/**
 * Names are bytes, each as one character U+0000 to U+00FF. These functions make names from text, and text from
 * names.
 */
import { nameBytesMax } from './limits.ts'

/**
 * Encodes a string as a UTF-8 name. Throws `TypeError` if the name is empty or too long, or the string has an
 * unpaired surrogate.
 */
export function nameOfText(text: string): string {
  if (isPlain(text)) return sized(text)
  if (!text.isWellFormed()) throw new TypeError('a name must be well-formed Unicode')
  return sized(utf8Of(text))
}

/** The UTF-8 bytes of a well-formed string, one character per byte. */
export function utf8Of(text: string): string {
  return encodeURIComponent(text).replace(/%([0-9A-F]{2})/g, (_, hex: string) =>
    characterOf(Number.parseInt(hex, 16)),
  )
}

/** Returns `undefined` if the bytes are not valid UTF-8. */
export function textOfUtf8(bytes: string): string | undefined {
  try {
    return decodeURIComponent(Array.from(bytes, (byte) => `%${hexOf(byte)}`).join(''))
  } catch {
    return undefined
  }
}

/** The name with these very bytes. Throws `TypeError` when there are none or too many. */
export function nameOfBytes(bytes: Uint8Array): string {
  return sized(Array.from(bytes, characterOf).join(''))
}

/**
 * Characters that a terminal interprets instead of printing: control characters, line separators and
 * bidirectional marks.
 */
const controlCharacters = /[\p{Cc}\u061c\u200e\u200f\u2028-\u202e\u2066-\u2069]/gu

/**
 * Formats a name for display. Valid UTF-8 is decoded; otherwise bytes outside printable ASCII appear as
 * `\xNN`, as control characters always do. Two names may look the same, so do not use the result as a key.
 */
export function textOfName(name: string): string {
  if (isPlain(name)) return name
  const text = textOfUtf8(name)
  return (
    text?.replace(controlCharacters, (command) => escaped(nameOfText(command))) ?? escaped(name)
  )
}

function escaped(name: string): string {
  return Array.from(name, (byte) => (isPlain(byte) ? byte : `\\x${hexOf(byte)}`)).join('')
}

/** Visible ASCII and blanks: the same as text and as bytes. */
function isPlain(text: string): boolean {
  for (let at = 0; at < text.length; at += 1) {
    const code = text.charCodeAt(at)
    if (code < 0x20 || code > 0x7e) return false
  }
  return true
}

function sized(name: string): string {
  if (name.length >= 1 && name.length <= nameBytesMax) return name
  throw new TypeError(`a name has 1 to ${nameBytesMax} bytes, this one ${name.length}`)
}

function characterOf(byte: number): string {
  return String.fromCharCode(byte)
}

function hexOf(byte: string): string {
  return byte.charCodeAt(0).toString(16).padStart(2, '0')
}
