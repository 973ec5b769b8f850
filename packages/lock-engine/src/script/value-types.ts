import { nearestName, readMillis, readSwitch } from '@holdfast/primitives/internal'
import type { LockMode, LockRange } from '../model/messages.ts'
import { readBytes, readName, writeBytes, writeHex, writeName } from './bytes.ts'
import type { Names } from './names.ts'
import { Fault } from './script-error.ts'

/** A value type of the script language, with its parser and formatter. */
export interface Kind<Value> {
  /** The value's placeholder in help: `MS`, `FROM-TO`. Empty for a boolean flag. */
  readonly form: string
  /** Describes the allowed values, for errors and help. */
  readonly hint: string
  /** Reads a value. Throws a `Fault` that describes the allowed values. */
  read(text: string, names: Names): Value
  /** The canonical form, for printing and comparison. */
  write(value: Value, names: Names): string
  /** The JSON form. Default: the canonical string. */
  toJson?(value: Value): unknown
  /** The possible values, when they can be listed. */
  choices?(names: Names): readonly string[]
}

function invalidValue(text: string, hint: string): Fault {
  return new Fault(`"${text}" is not right here: ${hint}`)
}

/** An enum type for a string union. A missing member fails to compile. */
export function oneOf<Word extends string>(
  form: string,
  words: Readonly<Record<Word, unknown>>,
): Kind<Word> {
  const known = Object.keys(words) as Word[]
  const hint = `one of ${known.join(', ')}`
  return {
    form,
    hint,
    read(text) {
      const found = known.find((word) => word.toLowerCase() === text.toLowerCase())
      if (found !== undefined) return found
      const nearest = nearestName(text, known)
      throw invalidValue(text, nearest === undefined ? hint : `${hint}; did you mean ${nearest}?`)
    },
    write: (value) => value,
    choices: () => known,
  }
}

/** The value type of lock modes. */
export const modeKind: Kind<LockMode> = oneOf<LockMode>('MODE', {
  NL: true,
  CR: true,
  CW: true,
  PR: true,
  PW: true,
  EX: true,
})

export const switchKind: Kind<boolean> = {
  form: '',
  hint: 'yes or no; the word alone means yes',
  read(text) {
    const isOn = readSwitch(text)
    if (isOn === undefined) throw invalidValue(text, switchKind.hint)
    return isOn
  },
  write: (value) => (value ? 'yes' : 'no'),
  toJson: (value) => value,
  choices: () => ['yes', 'no'],
}

/** The value type of non-negative integers. */
export function wholeKind(form: string, hint = 'a whole number'): Kind<number> {
  return {
    form,
    hint,
    read(text) {
      const number = /^\d+$/.test(text) ? Number(text) : Number.NaN
      if (Number.isSafeInteger(number)) return number
      throw invalidValue(text, hint)
    },
    write: String,
    toJson: (value) => value,
  }
}

/** An integer that may be too large for a JSON number. */
export const bigKind: Kind<bigint> = {
  form: 'N',
  hint: 'a whole number',
  read(text) {
    if (/^\d+$/.test(text)) return BigInt(text)
    throw invalidValue(text, bigKind.hint)
  },
  write: String,
}

/** Reads `500ms`, `1.5s`, `5min`, `1h30m` or `30d` as milliseconds. `undefined` for any other text. */
export function readDuration(
  text: string,
  unitOfNumbers: 'ms' | 's' | 'm' | 'h' | 'd',
): number | undefined {
  return readMillis(text, unitOfNumbers)
}

/** A duration. Without a unit it is in milliseconds, as in all calls. */
export const timeKind: Kind<number> = {
  form: 'TIME',
  hint: 'a length of time: 500 or 500ms, 2s, 1.5s, 3m, 12h, 30d',
  read(text) {
    const ms = readDuration(text, 'ms')
    if (ms === undefined) throw invalidValue(text, timeKind.hint)
    return ms
  },
  write: (value) => `${value}ms`,
  toJson: (value) => value,
}

const END = 2n ** 64n - 1n

/** Reads a range. Throws a `Fault` unless both ends are present and below 2^64. */
export function readRange(text: string): LockRange {
  const [, from, to] = /^(\d+|0x[\da-f]+)-(\d+|0x[\da-f]+|max)$/i.exec(text) ?? []
  if (from === undefined || to === undefined) throw invalidValue(text, rangeKind.hint)
  const range = { start: BigInt(from), end: to.toLowerCase() === 'max' ? END : BigInt(to) }
  if (range.start > END || range.end > END) throw invalidValue(text, rangeKind.hint)
  return range
}

/** The value type of ranges. */
export const rangeKind: Kind<LockRange> = {
  form: 'FROM-TO',
  hint: 'both ends, inclusive, each a decimal or hexadecimal number below 2^64: 0-9, 0x10-0x1f, 5-max',
  read: readRange,
  write: ({ start, end }) => `${start}-${end === END ? 'max' : end}`,
}

/** The value type of value blocks. */
export const valueKind: Kind<Uint8Array> = {
  form: 'VALUE',
  hint: 'text, or hex:00ff, or count:42 (a 64-bit number), or text: and the text as it is',
  read: readBytes,
  write: writeBytes,
  toJson: writeHex,
}

/** A name. Text stands for its UTF-8, and `hex:` for any other bytes. */
export function nameKind(form: string): Kind<string> {
  return {
    form,
    hint: 'text, or hex: and the bytes',
    read: readName,
    write: writeName,
  }
}

/** Any string, unchanged. */
export function textKind(form: string, hint: string): Kind<string> {
  return { form, hint, read: (text) => text, write: (value) => value }
}

/** A name that the user of the shell gives to a lock or a session. */
export function readLabel(text: string): string {
  if (/^[a-z][\w.-]{0,31}$/i.test(text)) return text
  throw invalidValue(text, 'a name of up to 32 letters, digits and . _ -, beginning with a letter')
}

/** The value type of references to an existing lock, by name. */
export const lockKind: Kind<number> = {
  form: 'LOCK',
  hint: 'the name of a lock',
  read: (text, names) => names.lock(readLabel(text)),
  write: (value, names) => names.lockName(value),
  choices: ({ locks }) => locks,
}

export const newLockKind: Kind<number> = {
  form: 'LOCK',
  hint: 'a name for the lock',
  read: (text, names) => names.newLock(readLabel(text)),
  write: (value, names) => names.lockName(value),
}

/** The value type of comma-separated lists. */
export function listKind<Item>(item: Kind<Item>): Kind<readonly Item[]> {
  return {
    form: `${item.form},...`,
    hint: `${item.hint}; several with commas between them`,
    read: (text, names) =>
      text
        .split(',')
        .filter((one) => one !== '')
        .map((one) => item.read(one, names)),
    write: (values, names) =>
      values
        .map((value) => item.write(value, names))
        .toSorted()
        .join(','),
    choices: (names) => item.choices?.(names) ?? [],
  }
}
