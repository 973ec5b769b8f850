/**
 * Reads and writes value blocks in the types of the application.
 *
 *     const state = json(z.object({ leader: z.string() }).parse)
 *     const reading = lock.read(state)
 *     if (reading.state === 'valid') follow(reading.value.leader)
 *     await lock.convert('PR', { value: state.of({ leader: 'n2' }) })
 */
import type { ValueBlock } from '@holdfast/session/internal'
import { ValueFormatError } from '../base/errors.ts'

/** Turns values of one type into the bytes of a value block, and back. */
export interface ValueType<Value> {
  /** The bytes to write. Throws `TypeError` or `RangeError` for a value without bytes, or with too many. */
  of(value: Value): Uint8Array
  /** The value of these bytes. Throws when they are not of this type. */
  from(bytes: Uint8Array): Value
}

/** The content of a value block. `value` is present only when it is certain. */
export type ValueReading<Value> =
  /** The value that was written last. */
  | { readonly state: 'valid'; readonly value: Value }
  /** No value was written yet. */
  | { readonly state: 'empty' }
  /**
   * A writer died or invalidated the value, so the latest one may be lost. `last` is the last known one;
   * `undefined` when none can be read. Writing a new value makes it valid again.
   */
  | { readonly state: 'not-valid'; readonly last: Value | undefined }

/** The largest value block, in bytes. A lockspace may allow less. */
const BYTES_MAX = 1_024

/** The bytes as they are. */
export const bytes: ValueType<Uint8Array> = { of: checkSize, from: (given) => given }

/** A count from 0 to 2^64 - 1, as eight big-endian bytes. Beyond that it throws `RangeError`. */
export const counter: ValueType<bigint> = {
  of(value) {
    if (typeof value !== 'bigint') throw new TypeError('a counter is a bigint, such as 5n')
    if (value !== BigInt.asUintN(64, value)) {
      throw new RangeError(`a counter goes from 0 to 2^64 - 1, so it cannot be ${value}`)
    }
    const eight = new DataView(new ArrayBuffer(8))
    eight.setBigUint64(0, value)
    return new Uint8Array(eight.buffer)
  },
  from(given) {
    if (given.length !== 8) throw new TypeError(`a counter has 8 bytes, not ${given.length}`)
    return new DataView(given.buffer, given.byteOffset, 8).getBigUint64(0)
  },
}

/**
 * Any JSON value that fits. `check` gets the parsed value, and returns it in its type or throws. The `parse` of
 * a schema is such a function.
 */
export function json(): ValueType<unknown>
export function json<Value>(check: (parsed: unknown) => Value): ValueType<Value>
export function json(check: (parsed: unknown) => unknown = (parsed) => parsed): ValueType<unknown> {
  return {
    of(value) {
      const text: string | undefined = JSON.stringify(value)
      if (text === undefined) throw new TypeError(`${typeof value} is no JSON value`)
      return checkSize(new TextEncoder().encode(text))
    },
    from: (given) => check(JSON.parse(new TextDecoder('utf-8', { fatal: true }).decode(given))),
  }
}

/** Reads a value block. Throws `ValueFormatError` when a valid value is not of this type. */
export function readValue<Value>(block: ValueBlock, type: ValueType<Value>): ValueReading<Value> {
  const isEmpty = block.bytes.length === 0
  if (!block.valid)
    return { state: 'not-valid', last: isEmpty ? undefined : lastValueOf(block, type) }
  if (isEmpty) return { state: 'empty' }
  try {
    return { state: 'valid', value: type.from(block.bytes) }
  } catch (cause) {
    throw new ValueFormatError('the value block holds something else than expected', { cause })
  }
}

function lastValueOf<Value>(block: ValueBlock, type: ValueType<Value>): Value | undefined {
  try {
    return type.from(block.bytes)
  } catch {
    // An unreadable last value is treated as none.
    return undefined
  }
}

function checkSize(given: Uint8Array): Uint8Array {
  if (given.length <= BYTES_MAX) return given
  throw new RangeError(`a value has at most ${BYTES_MAX} bytes, this one ${given.length}`)
}
