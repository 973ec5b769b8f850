/**
 * Turns the names of web locks into those of resources. A web lock may have any text as its name: an empty one,
 * a very long one, or one with a lone surrogate. A resource has 1 to 255 bytes. Most names are used as their
 * UTF-8. The others get a name that begins with `-`, which no web lock may have:
 *
 *     -                        the empty name
 *     -16: and UTF-16          a name with a lone surrogate, which UTF-8 does not have
 *     -sha256: and 64 digits   a name that is too long: see `long-names.ts`
 */
import { createHash } from 'node:crypto'
import { nameOfBytes } from '@holdfast/session'

export const NAME_BYTES_MAX = 255
const utf16 = Buffer.from('-16:')

/** The resource for a name, as bytes. Two names never have the same one. */
export function resourceOf(name: string): Uint8Array {
  const bytes = bytesOf(name)
  return bytes.length <= NAME_BYTES_MAX ? bytes : Buffer.from(hashedName(bytes))
}

/** The bytes of a name, however many they are. */
export function bytesOf(name: string): Buffer {
  if (name === '') return Buffer.from('-')
  if (name.isWellFormed()) return Buffer.from(name)
  return Buffer.concat([utf16, Buffer.from(name, 'utf16le')])
}

export function hashedName(bytes: Uint8Array): string {
  return `-sha256:${createHash('sha256').update(bytes).digest('hex')}`
}

/** The name for a resource in a report, or for the joined pieces of a long name. */
export function nameOf(resource: string): string {
  const bytes = Buffer.from(resource, 'latin1')
  if (resource === '-') return ''
  const isUtf16 = bytes.subarray(0, utf16.length).equals(utf16)
  return isUtf16 ? bytes.toString('utf16le', utf16.length) : bytes.toString()
}

/** The resource of a name, in the form of reports. */
export function reportedName(name: string): string {
  return nameOfBytes(resourceOf(name))
}
