/** The arguments that the recipes have in common. */
import { type Check, option } from '@holdfast/primitives/internal'
import { isSignal, isTimeLeft } from '../base/check-options.ts'
import type { WaitOptions } from '../base/waiting.ts'
import { isHoldLimit } from '../lock/hold-limit.ts'
import type { LockBody } from '../lockspace/lockspace.ts'

/** How long a call of a recipe may wait, and how long it may hold its locks. */
export interface HoldOptions extends WaitOptions {
  /**
   * How long the caller may hold its locks, in ms from when it has all of them. Then the signal aborts with
   * `LockLostError`. The client releases them when the work has ended, or one lease later. Default: no limit.
   */
  readonly maxHoldMs?: number
}

/**
 * Lets a method take its options before the function, as `request` of a lockspace does. The interfaces of the recipes
 * leave this form out, so that a stub need not implement it.
 */
export type OptionsFirst<Method extends string, Options> = Record<
  Method,
  <Result>(options: Options, body: LockBody<Result>) => Promise<Result>
>

export const holdChecks: { [Key in keyof HoldOptions]-?: Check<Required<HoldOptions>[Key]> } = {
  signal: isSignal,
  timeoutMs: isTimeLeft,
  maxHoldMs: isHoldLimit,
  noDeadlockWait: option.flag,
}

type Body = (held: never) => unknown

/** Takes a function and its options in either order. Throws `TypeError` when there is no function. */
export function bodyAndOptions<Either>(
  call: string,
  first: Either,
  second: Either | undefined,
): readonly [Extract<Either, Body>, Exclude<Either, Body> | undefined] {
  const [body, options] = typeof first === 'function' ? [first, second] : [second, first]
  if (typeof body === 'function')
    return [body as Extract<Either, Body>, options as Exclude<Either, Body> | undefined]
  throw new TypeError(
    `the last argument of \`${call}\` must be a function, which runs under the lock`,
  )
}
