/** Session frames that no honest client or node sends: each is refused without a throw. */
import { describe, expect, test } from 'vitest'
import { createCallReader, createEventReader } from '../src/wire.ts'

const options = { frameBytesMax: 65_536 }

const repeat = (unit: readonly number[], times: number): number[] => Array(times).fill(unit).flat()
const LARGEST_PLUS_1 = [...repeat([0x80], 7), 0x10]
const NAMES = [1, 0x73, 1, 0x6e]
const TOKEN = [0, 0, 5, 0, 0, 0, 0, 1]

/** The reason, what the frame is, and its bytes. */
type Row = readonly [refused: string, name: string, frame: readonly number[]]

const calls: readonly Row[] = [
  ['cut-short', 'no bytes', []],
  ['empty', 'no call', [1]],
  ['type-refused', 'an unknown head', [1, 99, 1, 2]],
  ['type-refused', 'the last head', [1, 255, 1, 2]],
  ['cut-short', 'a head and nothing more', [1, 4]],
  ['cut-short', 'an unlock without its lock', [1, 4, 1]],
  ['number-refused', 'a call with number zero in two bytes', [1, 4, 0x80, 0, 1]],
  ['number-refused', 'a call with number 2^53', [1, 4, ...LARGEST_PLUS_1, 1]],
  ['number-refused', 'a number without an end', [1, 4, ...repeat([0xff], 65_000)]],
  ['number-refused', 'an unknown mode', [1, 2, 1, 2, 6, 0, ...NAMES]],
  ['number-refused', 'an unknown flag of a request', [1, 2, 1, 2, 5, 16, ...NAMES]],
  ['number-refused', 'an unknown flag of a conversion', [1, 3, 1, 2, 5, 8]],
  [
    'string-too-long',
    'a lockspace of 256 bytes',
    [1, 2, 1, 2, 5, 0, 0x80, 2, ...repeat([0x61], 300)],
  ],
  ['cut-short', 'a name with fewer bytes behind it', [1, 2, 1, 2, 5, 0, 1, 0x73, 200, 1, 0x6e]],
  ['cut-short', 'a second call that is cut', [1, 4, 1, 2, 4, 3]],
  ['array-too-long', '21,000 unlocks', [1, ...repeat([4, 1, 2], 21_000)]],
  ['cut-short', 'MessagePack that claims 2^53 - 1 bytes', [1, 0, ...repeat([0xff], 7), 0x0f, 0xc0]],
  ['empty', 'MessagePack of no bytes, 32,000 times', [1, ...repeat([0, 0], 32_000)]],
  ['shape-refused', 'MessagePack that is no call', [1, 0, 1, 0xc0]],
  ['too-deep', 'MessagePack that is nested', [1, 0, 20, ...repeat([0x91], 20)]],
  ['frame-too-large', 'a frame of one byte too many', [1, ...repeat([4, 1, 2], 21_846)]],
]

const events: readonly Row[] = [
  ['type-refused', 'an unknown head', [1, 99, 1, 2]],
  ['number-refused', 'an unknown mode', [1, 2, 1, 2, 6, 0]],
  ['number-refused', 'an unknown flag', [1, 2, 1, 2, 5, 2, ...TOKEN]],
  ['cut-short', 'a token that is not there', [1, 2, 1, 2, 5, 1]],
  ['number-refused', 'a token of 64 bits', [1, 2, 1, 2, 5, 1, ...repeat([0xff], 8)]],
  ['number-refused', 'authority for no number of ms', [1, 5, 1, 2, 0x7f, 0xf8, ...repeat([0], 6)]],
  ['number-refused', 'authority for less than 0 ms', [1, 5, 1, 2, 0xbf, 0xf0, ...repeat([0], 6)]],
  ['shape-refused', 'a piece of an event that has none', [1, 1, 1, 0xc0]],
]

describe.each([
  ['a call', calls, createCallReader],
  ['an event', events, createEventReader],
] as const)('%s', (_name, rows, createReader) => {
  test.each(rows)('is refused as %s: %s', (refused, _what, bytes) => {
    const read = createReader(options).decode(new Uint8Array(bytes))
    expect(read).toEqual({ ok: false, reason: `bad frame: ${refused}` })
  })
})
