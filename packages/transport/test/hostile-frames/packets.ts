import {
  type Check,
  isFlag,
  isListOf,
  isOneOf,
  isOptional,
  isRecordOf,
  isText,
  isToken,
  isUint,
} from '@holdfast/primitives/internal'
import type { FixedForms, RefusedReason } from '@holdfast/transport/internal'
import { bytes, type HostileFrame, type Part, repeat } from './builders.ts'

/** A message with one field of each sort. */
export interface Note {
  readonly kind: 'note'
  readonly number: number
  readonly colour: 'red' | 'green' | 'blue'
  readonly isOld: boolean
  readonly token: bigint
  readonly ageMs: number
  readonly text: string
}

export const isNote: Check = isRecordOf({
  kind: isOneOf(['note']),
  number: isUint(),
  colour: isOneOf(['red', 'green', 'blue']),
  isOld: isFlag,
  token: isToken,
  ageMs: (value) => Number.isFinite(value) && (value as number) >= 0,
  text: isText(100),
  more: isOptional(isListOf(isUint(), 2)),
})

const colours = ['red', 'green', 'blue'] as const
const NOTE = 2
const TEXT_MAX = 100

export const notes: FixedForms<unknown> = {
  write(to, message) {
    const { kind, number, colour, isOld, token, ageMs, text } = message as Note
    if (kind !== 'note') return 0
    to.byte(NOTE)
    to.uint(number)
    to.oneOf(colours, colour)
    to.flags(isOld)
    to.uint63(token)
    to.millis(ageMs)
    to.latin1(text, TEXT_MAX)
    return 7
  },
  read(from, head): Note | undefined {
    if (head !== NOTE) return undefined
    return {
      kind: 'note',
      number: from.uint(),
      colour: from.oneOf(colours),
      isOld: from.flags(1) === 1,
      token: from.uint63(),
      ageMs: from.millis(),
      text: from.latin1(TEXT_MAX),
    }
  },
}

/** A part of a link: 4 messages were consumed, and the first message here is number 9. */
const LINK = [1, 4, 9]
const EPOCH = 7
const TOKEN = [0, 0, 5, 0, 0, 0, 0, 1]
const AGE = [0x3f, 0xf0, 0, 0, 0, 0, 0, 0]
const RED = [NOTE, 1, 0, 0]
const LARGEST_PLUS_1 = [...repeat([0x80], 7), 0x10]

const hostile = (
  name: string,
  refused: RefusedReason,
  ...parts: readonly Part[]
): HostileFrame => ({ name, refused, build: () => bytes(...parts) })

/** Packets that no honest node sends. */
export const HOSTILE_PACKETS: readonly HostileFrame[] = [
  hostile('no bytes', 'empty'),
  hostile('an unknown beginning', 'type-refused', 3),
  hostile('a beginning that is cut', 'cut-short', 1, 4),
  hostile('a number that is cut', 'cut-short', 1, 0x80),
  hostile('zero in two bytes', 'number-refused', 1, [0x80, 0], 9),
  hostile('a number with a zero at its end', 'number-refused', 1, [0xff, 0x80, 0], 9),
  hostile('2^53', 'number-refused', 1, LARGEST_PLUS_1, 9),
  hostile('a number without an end', 'number-refused', 1, repeat([0xff], 65_000)),
  hostile('a number after which none can follow', 'number-refused', 1, 4, repeat([0xff], 7), 0x0f),
  hostile('a receiver without characters', 'shape-refused', 2, 0, 4, 9),
  hostile(
    'a receiver that is no start of a process',
    'shape-refused',
    2,
    16,
    repeat([0x47], 16),
    4,
    9,
  ),
  hostile(
    'a receiver with a name that is too long',
    'string-too-long',
    2,
    17,
    repeat([0x30], 17),
    4,
    9,
  ),
  hostile('a head that nothing has', 'type-refused', LINK, 0xff, EPOCH),
  hostile('a message without its epoch', 'cut-short', LINK, 0, 1, 0xc0),
  hostile('a message without a link', 'shape-refused', 0, [0, 1, 0xc0], EPOCH),
  hostile('a datagram of no bytes', 'empty', 0, [1, 0]),
  hostile('a datagram that claims 2^53 - 1 bytes', 'cut-short', 0, 1, repeat([0xff], 7), 0x0f),
  hostile('a datagram with a second value behind it', 'trailing-bytes', 0, [1, 2, 0xc0, 0xc0]),
  hostile(
    'a datagram that is a list of 65,535 items',
    'array-too-long',
    0,
    [1, 3, 0xdc, 0xff, 0xff],
  ),
  hostile('one datagram too many', 'array-too-long', 0, repeat([1, 1, 0xc0], 1_025)),
  hostile('one message too many', 'array-too-long', LINK, repeat([0, 1, 0xc0, EPOCH], 1_025)),
  hostile('a frame of datagrams without bytes', 'empty', 0, repeat([1, 0], 32_000)),
  hostile('an unknown word', 'number-refused', LINK, NOTE, 1, 3, 0, TOKEN, AGE, 0, EPOCH),
  hostile('an unknown flag', 'number-refused', LINK, NOTE, 1, 0, 2, TOKEN, AGE, 0, EPOCH),
  hostile('a token of 64 bits', 'number-refused', LINK, RED, repeat([0xff], 8), AGE, 0, EPOCH),
  hostile('a token that is cut', 'cut-short', LINK, RED, 1, 2, 3),
  hostile('minus one ms', 'number-refused', LINK, RED, TOKEN, 0xbf, AGE.slice(1), 0, EPOCH),
  hostile('minus zero ms', 'number-refused', LINK, RED, TOKEN, 0x80, repeat([0], 7), 0, EPOCH),
  hostile(
    'ms that are no number',
    'number-refused',
    LINK,
    RED,
    TOKEN,
    [0x7f, 0xf8],
    repeat([0], 6),
    0,
    EPOCH,
  ),
  hostile(
    'a text above its limit',
    'string-too-long',
    LINK,
    RED,
    TOKEN,
    AGE,
    101,
    repeat([0x61], 101),
    EPOCH,
  ),
  hostile(
    'a text that claims 2^53 - 1 bytes',
    'string-too-long',
    LINK,
    RED,
    TOKEN,
    AGE,
    repeat([0xff], 7),
    0x0f,
  ),
  hostile('a text with fewer bytes behind it', 'cut-short', LINK, RED, TOKEN, AGE, 100, 'short'),
  hostile('half a message behind the last', 'cut-short', LINK, RED, TOKEN, AGE, 0, EPOCH, NOTE),
]
