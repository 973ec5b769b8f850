/**
 * Randomized conformance tests for compact binary encodings of messages (fixed forms), which must decode to
 * the same values as MessagePack.
 */
import { inspect } from 'node:util'
import { createRandom } from '@holdfast/primitives'
import type { Check, Random } from '@holdfast/primitives/internal'
import { expect, it } from 'vitest'
import { ByteReader } from '../codec/byte-reader.ts'
import { ByteWriter } from '../codec/byte-writer.ts'
import { createCodec } from '../codec/codec.ts'
import {
  createItemCodec,
  type FixedForms,
  HEAD,
  type ItemCodec,
  readItems,
} from '../codec/items.ts'

/** Draws a random value. */
export type Draw = (random: Random) => unknown

/**
 * Draws a random value for each field of a type. The compiler asks for every new field. `undefined` leaves the
 * field out.
 */
export type Draws<Item> = { readonly [Field in keyof Item]-?: Draw }

/** Fixed forms under test, and random items for them. */
export interface FixedFormsFixture<Item> {
  readonly forms: FixedForms<Item>
  /** Checks an item that came as MessagePack. */
  readonly isItem: Check
  /** `Draws` for each kind of item with a fixed form. */
  readonly draws: readonly Readonly<Record<string, Draw>>[]
}

/** Draws one of `good`, which a form can hold, and sometimes one of `bad`. */
export function mostly(good: readonly unknown[], bad: readonly unknown[]): Draw {
  return (random) => random.pick(random.chance(1, 25) ? bad : good)
}

/** Draws a value seldom. Mostly the field is absent. */
export function rarely(draw: Draw): Draw {
  return (random) => (random.chance(1, 40) ? draw(random) : undefined)
}

/** Draws an object with these fields. */
export function recordOf(draws: Readonly<Record<string, Draw>>): Draw {
  const fields = Object.entries(draws)
  return (random) => {
    const drawn: Record<string, unknown> = {}
    for (const [field, draw] of fields) {
      const value = draw(random)
      if (value !== undefined) drawn[field] = value
    }
    return drawn
  }
}

const writer = new ByteWriter()

const ITEMS = 20_000
const CHANGED_FRAMES = 100_000
const ITEMS_PER_FRAME = 6
const SHORT = 40

/** Declares the tests of fixed forms: a form makes an item shorter, and changes nothing else. */
export function describeFixedForms<Item>({ forms, isItem, draws }: FixedFormsFixture<Item>): void {
  const kinds = draws.map((fields) => recordOf(fields) as (random: Random) => Item)
  const draw = (random: Random): Item => random.pick(kinds)(random)
  const codec = createCodec()
  const items = createItemCodec({ codec, forms, isItem })

  it('an item arrives, or is refused, as it would be in MessagePack', () => {
    const random = createRandom('items')
    let arrived = 0
    for (let count = 0; count < ITEMS; count += 1) {
      const item = draw(random)
      const decoded = codec.decode(codec.encode(item))
      const expected = decoded.ok && isItem(decoded.value) ? decoded.value : undefined
      const got = read(items, written(items, item))
      expect(got).toEqual(expected)
      if (got !== undefined) arrived += 1
    }
    expect(arrived).toBeGreaterThan(ITEMS / 2)
  })

  it('each kind of item has a form', () => {
    for (const kind of kinds) {
      const random = createRandom('kinds')
      const frames = Array.from({ length: 1_000 }, () => written(items, kind(random)))
      const fixed = frames.filter(([head = 0]) => head >= HEAD.fixed)
      expect(fixed.length, inspect(kind(random))).toBeGreaterThan(100)
    }
  })

  it('a field that a form does not know is not lost, at any depth', () => {
    const random = createRandom('new fields')
    const unchecked = createItemCodec({ codec, forms: forms, isItem: () => true })
    for (let count = 0; count < 2_000; count += 1) {
      for (const item of withNewField(draw(random))) {
        const decoded = codec.decode(codec.encode(item))
        const expected = decoded.ok ? decoded.value : undefined
        expect(read(unchecked, written(unchecked, item))).toEqual(expected)
      }
    }
  })

  it('no item comes through that the check refuses, however its frame is changed', () => {
    const random = createRandom('changed frames')
    const honest: Uint8Array[] = []
    while (honest.length < 50) {
      const frame = written(items, draw(random))
      if ((frame[0] ?? 0) >= HEAD.fixed && frame.length <= SHORT) honest.push(frame)
    }
    let passed = 0
    const from = new ByteReader()
    for (let count = 0; count < CHANGED_FRAMES; count += 1) {
      const parts = Array.from({ length: ITEMS_PER_FRAME }, () => random.pick(honest))
      const frame = changed(Buffer.concat(parts), random)
      const taken: unknown[] = []
      from.open(frame)
      readItems(from, ITEMS_PER_FRAME, (head) => taken.push(items.read(from, head)))
      if (from.fault !== undefined) continue
      passed += 1
      if (!taken.every(isItem)) expect.fail(`${frame} came through`)
    }
    expect(passed).toBeGreaterThan(CHANGED_FRAMES / 20)
  })
}

/** The bytes of one item. */
function written<Item>(items: ItemCodec<Item>, item: Item): Uint8Array {
  writer.begin()
  items.write(writer, item)
  return writer.end()
}

function read<Item>(items: ItemCodec<Item>, bytes: Uint8Array): Item | undefined {
  const from = new ByteReader()
  from.open(bytes)
  return items.read(from, from.byte())
}

/** Copies of the item, each with one more field in one of its objects. */
function withNewField<Item>(item: Item): readonly Item[] {
  const inner = Object.entries(item as object).filter(([, value]) => value?.constructor === Object)
  return [
    { ...item, added: 1 },
    ...inner.map(([field, value]) => ({ ...item, [field]: { ...value, added: 1 } })),
  ]
}

function changed(frame: Uint8Array, random: Random): Uint8Array {
  for (let changes = random.below(4); changes >= 0; changes -= 1) {
    frame[random.below(frame.length)] = random.below(256)
  }
  return random.chance(1, 4) ? frame.subarray(0, random.below(frame.length)) : frame
}
