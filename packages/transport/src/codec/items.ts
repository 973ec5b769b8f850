/**
 * The layout of an item in any kind of frame: a tag byte, its *head*, followed by a body.
 *
 *     0       a length and MessagePack
 *     1       the same; between nodes a datagram, in a session a fragment of a long event
 *     2-255   the fields of the compact encoding (fixed form) with this number
 */
import type { Check } from '@holdfast/primitives/internal'
import type { ByteReader } from './byte-reader.ts'
import type { ByteWriter } from './byte-writer.ts'
import type { Codec } from './codec.ts'

/** The first byte of an item. Fixed forms have the numbers from `fixed` to 255. */
export const HEAD = { plain: 0, other: 1, fixed: 2 } as const

/**
 * Short binary forms for the most frequent items. An item that fits a form exactly is sent in it. All others
 * are sent as MessagePack.
 */
export interface FixedForms<Item> {
  /**
   * Writes the head and the fields of an item, and returns what `ifOnly` says of it, or 0 when it has no fixed form.
   * A form may return the number of its fields instead, which the item must then have. The item is sent as MessagePack
   * when it does not fit, or has a value that the writer refuses.
   */
  write(to: ByteWriter, item: Item): number
  /**
   * Reads the item with this head. `undefined` when no item has it. Must not return an item that the check
   * refuses.
   */
  read(from: ByteReader, head: number): Item | undefined
}

/** Writes and reads the items of a frame. */
export interface ItemCodec<Item> {
  /** `isOther`: writes the head `other`, which has no fixed form. */
  write(to: ByteWriter, item: Item, isOther?: boolean): void
  /** `undefined` when the item is refused; `fault` of the reader says why. */
  read(from: ByteReader, head: number): Item | undefined
}

/** The forms of the items, and the check of those without a form. */
export interface ItemCodecOptions<Item> {
  readonly codec: Codec
  readonly forms: FixedForms<Item>
  /** Checks an item that came as MessagePack. */
  readonly isItem: Check
}

/** Creates a codec for items of one type. */
export function createItemCodec<Item>({
  codec,
  forms,
  isItem,
}: ItemCodecOptions<Item>): ItemCodec<Item> {
  return {
    write(to, item, isOther = false) {
      const start = to.length
      const fields = isOther ? 0 : forms.write(to, item)
      const fits = fields === FITS || (fields > 0 && fields === countFields(item))
      if (fits && !to.refused) return
      to.takeBack(start)
      to.byte(isOther ? HEAD.other : HEAD.plain)
      codec.write(to, item)
    },
    read(from, head) {
      const isFixed = head >= HEAD.fixed
      const item = isFixed ? forms.read(from, head) : (codec.read(from) as Item | undefined)
      if (item === undefined) from.refuse('type-refused')
      else if (!isFixed && !isItem(item)) from.refuse('shape-refused')
      return from.fault === undefined ? item : undefined
    },
  }
}

/**
 * Reads the items of a frame, up to its end, and returns their number. `take` gets the head of each, and reads
 * the rest.
 */
export function readItems<Into>(
  from: ByteReader,
  itemsMax: number,
  take: (head: number, into: Into) => void,
  into?: Into,
): number {
  let count = 0
  for (; from.left > 0; count += 1) {
    if (count === itemsMax) from.refuse('array-too-long')
    else take(from.byte(), into as Into)
  }
  return count
}

const FITS = -1

/**
 * The result of `FixedForms.write` for a form that holds the fields with these names. 0 when the item has a value in
 * any other field. It is quickest when the item has its fields in this order.
 */
export function ifOnly<Item extends object>(item: Item, names: readonly (keyof Item)[]): number {
  let next = 0
  for (const field in item) {
    const at = next < names.length && names[next] === field ? next : names.indexOf(field)
    if (at >= 0) next = at + 1
    else if (item[field] !== undefined) return 0
  }
  return FITS
}

/** Counts the present fields, whatever their values. A form counts the fields of an inner object itself. */
export function countFields(item: unknown): number {
  let count = 0
  for (const _ in item as object) count += 1
  return count
}
