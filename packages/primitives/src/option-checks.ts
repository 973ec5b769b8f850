/**
 * Checks for the options that programs give. Each check describes the right value, for the error text of
 * `optionFaults`.
 */
import { type Check, isFlag } from './check.ts'
import { worded } from './shape.ts'

/** The checks of common options, by the type of their value. */
export const option: {
  readonly flag: Check<boolean>
  readonly text: Check<string>
  readonly millis: Check<number>
  readonly limit: Check<number>
  /** Accepts any function, because no check can see its parameters. */
  readonly callback: Check<never>
  readonly pem: Check<never>
  /** Accepts a whole number in this range, both ends included. */
  whole(least: number, most: number): Check<number>
} = {
  flag: worded('true or false', isFlag),
  text: worded('a text', (value) => typeof value === 'string'),
  millis: worded('a number of ms, 0 or more', isAmount),
  limit: worded('a number, 0 or more', isAmount),
  callback: worded('a function', (value) => typeof value === 'function'),
  pem: worded(
    'a text or bytes in PEM',
    // In a test environment such as Jest, a `Buffer` is no instance of the environment's `Uint8Array`.
    (value) => typeof value === 'string' || ArrayBuffer.isView(value),
  ),
  whole: (least, most) =>
    worded(
      `a whole number from ${least} to ${most}`,
      (value) => Number.isInteger(value) && Number(value) >= least && Number(value) <= most,
    ),
}

/** Infinity stands for no limit. */
function isAmount(value: unknown): boolean {
  return typeof value === 'number' && value >= 0
}
