/** The attributes of a lockspace: defaults, checks, and their form in a value block. */
import { valueBytesMax } from '../model/limits.ts'
import type { SpaceAttributes } from '../model/messages.ts'
import { defaultAttributes } from '../model/space-attributes.ts'

const deadlockMsMax = 0xffff_ffff
const masterings: readonly SpaceAttributes['mastering'][] = ['directory', 'hash']
const names = ['valueBytes', 'deadlockMs', 'mastering'] as const

/** Validates requested attributes. Returns an error message or `undefined`. */
export function attributesError(asked: Partial<SpaceAttributes>): string | undefined {
  const { valueBytes = 0, deadlockMs = 0, mastering = 'directory' } = asked
  if (!isIntegerUpTo(valueBytes, valueBytesMax)) {
    return `valueBytes is a whole number from 0 to ${valueBytesMax}, not ${valueBytes}`
  }
  if (!isIntegerUpTo(deadlockMs, deadlockMsMax)) {
    return `deadlockMs is a whole number from 0 to ${deadlockMsMax}, not ${deadlockMs}`
  }
  if (!masterings.includes(mastering)) {
    return `mastering is ${masterings.join(' or ')}, not ${mastering}`
  }
  return undefined
}

function isIntegerUpTo(value: number, max: number): boolean {
  return Number.isInteger(value) && value >= 0 && value <= max
}

export function withDefaults(asked: Partial<SpaceAttributes>): SpaceAttributes {
  const { valueBytes, deadlockMs, mastering } = asked
  return {
    valueBytes: valueBytes ?? defaultAttributes.valueBytes,
    deadlockMs: deadlockMs ?? defaultAttributes.deadlockMs,
    mastering: mastering ?? defaultAttributes.mastering,
  }
}

/** Names every attribute that differs from the requested one, or returns `undefined`. */
export function differences(
  asked: Partial<SpaceAttributes>,
  actual: SpaceAttributes,
): string | undefined {
  const messages = names
    .filter((name) => asked[name] !== undefined && asked[name] !== actual[name])
    .map((name) => `${name} is ${actual[name]}, not ${asked[name]}`)
  return messages.length === 0 ? undefined : messages.join('; ')
}

/**
 * Version 1, 8 bytes, numbers with their high byte first:
 *
 *   0     version
 *   1-2   valueBytes
 *   3-6   deadlockMs
 *   7     mastering: 0 directory, 1 hash
 */
const version = 1
const length = 8

export function encodeAttributes(attributes: SpaceAttributes): Uint8Array {
  const { valueBytes, deadlockMs, mastering } = attributes
  const bytes = new Uint8Array(length)
  const view = new DataView(bytes.buffer)
  view.setUint8(0, version)
  view.setUint16(1, valueBytes)
  view.setUint32(3, deadlockMs)
  view.setUint8(7, masterings.indexOf(mastering))
  return bytes
}

/** Returns the attributes, or an error message if the bytes are malformed. */
export function decodeAttributes(bytes: Uint8Array): SpaceAttributes | string {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength)
  if (bytes.length > 0 && view.getUint8(0) !== version) {
    return `its attributes are kept in version ${view.getUint8(0)}, this node reads version ${version}`
  }
  if (bytes.length !== length) return `its attributes are ${bytes.length} bytes long, not ${length}`
  const mastering = masterings[view.getUint8(7)]
  if (mastering === undefined) return 'its attributes name an unknown mastering'
  const attributes = { valueBytes: view.getUint16(1), deadlockMs: view.getUint32(3), mastering }
  const error = attributesError(attributes)
  return error === undefined ? attributes : `its attributes are out of bounds: ${error}`
}
