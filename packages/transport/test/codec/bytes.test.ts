import { createRandom } from '@holdfast/primitives'
import type { Random } from '@holdfast/primitives/internal'
import { ByteReader, ByteWriter } from '@holdfast/transport/internal'
import { expect, test } from 'vitest'

const words = ['red', 'green', 'blue'] as const

interface Way<Value> {
  draw(random: Random): Value
  write(to: ByteWriter, value: Value): void
  read(from: ByteReader): Value
}

const way = <Value>(given: Way<Value>): Way<unknown> => given as Way<unknown>

const ways: Readonly<Record<string, Way<unknown>>> = {
  byte: way<number>({
    draw: (random) => random.below(256),
    write: (to, value) => to.byte(value),
    read: (from) => from.byte(),
  }),
  uint: way<number>({
    draw: (random) => {
      const near = 2 ** random.below(53)
      return random.pick([near - 1, near, near + 1, 2 ** 53 - 1])
    },
    write: (to, value) => to.uint(value),
    read: (from) => from.uint(),
  }),
  oneOf: way<(typeof words)[number]>({
    draw: (random) => random.pick(words),
    write: (to, value) => to.oneOf(words, value),
    read: (from) => from.oneOf(words),
  }),
  flags: way<number>({
    draw: (random) => random.below(16),
    write: (to, value) =>
      to.flags((value & 1) !== 0, (value & 2) !== 0, (value & 4) !== 0, (value & 8) !== 0),
    read: (from) => from.flags(4),
  }),
  uint63: way<bigint>({
    draw: (random) => (1n << BigInt(random.below(63))) - BigInt(random.below(2)),
    write: (to, value) => to.uint63(value),
    read: (from) => from.uint63(),
  }),
  millis: way<number>({
    draw: (random) => random.pick([0, 0.1, 812.25, 1e300, Number.MIN_VALUE]),
    write: (to, value) => to.millis(value),
    read: (from) => from.millis(),
  }),
  latin1: way<string>({
    draw: (random) =>
      String.fromCharCode(...Array.from({ length: random.below(300) }, () => random.below(256))),
    write: (to, value) => to.latin1(value, 300),
    read: (from) => from.latin1(300),
  }),
  bytes: way<Uint8Array>({
    draw: (random) => Uint8Array.from({ length: random.below(300) }, () => random.below(256)),
    write: (to, value) => to.bytes(value),
    read: (from) => new Uint8Array(from.bytes()),
  }),
}

test('what is written is read again, in frames of any length', () => {
  const random = createRandom('bytes')
  const writer = new ByteWriter()
  const reader = new ByteReader()
  const frames: { frame: Uint8Array; copy: Uint8Array }[] = []
  for (let count = 0; count < 200; count += 1) {
    const parts = Array.from({ length: random.below(count + 1) }, () => {
      const used = ways[random.pick(Object.keys(ways))] as Way<unknown>
      return { used, value: used.draw(random) }
    })
    writer.begin()
    for (const { used, value } of parts) used.write(writer, value)
    expect(writer.refused).toBe(false)
    const frame = writer.end()
    frames.push({ frame, copy: new Uint8Array(frame) })
    reader.open(frame)
    expect(parts.map(({ used }) => used.read(reader))).toEqual(parts.map(({ value }) => value))
    expect([reader.left, reader.fault]).toEqual([0, undefined])
  }
  // Later frames have not changed earlier ones.
  for (const { frame, copy } of frames) expect(Buffer.compare(frame, copy)).toBe(0)
})

test('bytes that a value would not be written as are refused', () => {
  const random = createRandom('other bytes')
  const writer = new ByteWriter()
  const reader = new ByteReader()
  const runs = process.env['MODE'] === 'on-demand' ? 100_000 : 10_000
  let accepted = 0
  for (let count = 0; count < runs; count += 1) {
    const used = ways[random.pick(Object.keys(ways))] as Way<unknown>
    const bytes = Uint8Array.from({ length: 1 + random.below(12) }, () =>
      random.pick([0, 0, 1, 3, 0x7f, 0x80, 0x80, 0xff, random.below(256)]),
    )
    reader.open(bytes)
    const value = used.read(reader)
    if (reader.fault !== undefined) continue
    accepted += 1
    const read = bytes.subarray(0, bytes.length - reader.left)
    writer.begin()
    used.write(writer, value)
    if (Buffer.compare(writer.end(), read) !== 0)
      expect.fail(`${read} is a second form of ${value}`)
  }
  expect(accepted).toBeGreaterThan(0.3 * runs)
})

test.each<[string, (to: ByteWriter) => void]>([
  ['a negative number', (to) => to.uint(-1)],
  ['a fraction', (to) => to.uint(0.5)],
  ['a number above 2^53 - 1', (to) => to.uint(2 ** 53)],
  ['a number above its limit', (to) => to.uint(6, 5)],
  ['a word that is not in the list', (to) => to.oneOf(words, 'grey' as 'red')],
  ['a bigint of 64 bits', (to) => to.uint63(2n ** 63n)],
  ['minus zero ms', (to) => to.millis(-0)],
  ['no number of ms', (to) => to.millis(Number.NaN)],
  ['a character of two bytes', (to) => to.latin1('a\u0100', 9)],
  ['a text above its limit', (to) => to.latin1('abc', 2)],
])('a writer refuses %s until it is taken back', (_name, write) => {
  const writer = new ByteWriter()
  writer.begin()
  writer.byte(7)
  write(writer)
  expect(writer.refused).toBe(true)
  writer.takeBack(1)
  expect(writer.refused).toBe(false)
  expect([...writer.end()]).toEqual([7])
})

test('a guess is given back only for the very text', () => {
  const reader = new ByteReader()
  for (const [guess, expected] of [
    ['abc', 'abc'],
    ['abd', 'abc'],
    ['ab', 'abc'],
    ['', 'abc'],
  ]) {
    reader.open(new Uint8Array([3, 0x61, 0x62, 0x63]))
    expect(reader.latin1(9, guess)).toBe(expected)
  }
})
