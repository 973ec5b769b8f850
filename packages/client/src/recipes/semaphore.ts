/**
 * A counting semaphore across all programs.
 *
 *     const exports = semaphore(lockspace, 'exports', { slots: 3 })
 *     await exports.request((slot) => exportReport(slot.signal))
 *
 * Invariant: whoever is inside holds its slots, the locks `exports/1` to `exports/3`, in EX. The limit rests on
 * that alone, so it is shared with clients of any release. `semaphore-queue.ts` decides who gets a slot next.
 */

import { isShape, option } from '@holdfast/primitives/internal'
import { assertOptions } from '../base/check-options.ts'
import { deadline, type WaitOptions } from '../base/deadline.ts'
import { limitHold } from '../lock/hold-limit.ts'
import { joinLocks, partsOf } from '../lock/joint-lock.ts'
import type { Lock } from '../lock/lock.ts'
import { type LockBody, type Lockspace, runUnder } from '../lockspace/lockspace.ts'
import { runAsTask } from '../lockspace/task.ts'
import { watchCall } from '../session/running-tasks.ts'
import { bodyAndOptions, type HoldOptions, holdChecks, type OptionsFirst } from './arguments.ts'
import { runInsideRecipe, waitUnlessSelfBlocked } from './nested-calls.ts'
import { SLOTS_MAX } from './semaphore-names.ts'
import { SemaphoreQueue } from './semaphore-queue.ts'
import { releaseAll, Slots } from './semaphore-slots.ts'

/** The size of a semaphore. */
export interface SemaphoreOptions {
  /**
   * How many callers may be inside at a time, 1 to 1,000. All programs should use the same number. Otherwise
   * the highest one counts.
   */
  readonly slots: number
}

/** What a caller asks of a semaphore. */
export interface SlotOptions extends HoldOptions {
  /**
   * How many slots the caller takes: all of them, or none. They come as one lock, with the name and token of the
   * first. Its signal aborts when any of them is lost. Default 1.
   */
  readonly weight?: number
}

/** A limited number of slots. Whoever has a slot has a lock. */
export interface Semaphore {
  /** Waits for a slot. Rejects like `acquire` of a lockspace. */
  acquire(options?: SlotOptions): Promise<Lock>
  /** Takes a slot without waiting. `undefined` when all are taken. */
  tryAcquire(options?: SlotOptions): Promise<Lock | undefined>
  /** Runs `body` in a slot, and resolves with its result, like `request` of a lockspace. */
  request<Result>(body: LockBody<Result>, options?: SlotOptions): Promise<Result>
}

const isSize = isShape<SemaphoreOptions>({ slots: option.whole(1, SLOTS_MAX) }, {})
const isSlotOptions = isShape<SlotOptions>(
  {},
  { ...holdChecks, weight: option.whole(1, SLOTS_MAX) },
)

/** Throws `TypeError` for a wrong number of slots, and for any other option. */
export function semaphore(
  lockspace: Lockspace,
  name: string,
  size: SemaphoreOptions,
): OptionsFirst<'request', SlotOptions> & Semaphore {
  assertOptions(isSize, size, 'a semaphore')
  const slots = new Slots(lockspace, name, size.slots)
  return {
    acquire: (options) => watchCall(() => acquire(slots, options)),
    async tryAcquire(options = {}) {
      const { weight = 1, maxHoldMs, ...limits } = checked(slots, options)
      const timeLeft = deadline(limits)
      for (;;) {
        const locks = await slots.tryEach(SemaphoreQueue.of(slots).likelyFree(), weight, timeLeft)
        const slot = locks && handOut(slots, locks, maxHoldMs)
        if (slot || !locks) return slot
      }
    },
    request: <Result>(
      first: SlotOptions | LockBody<Result>,
      second?: SlotOptions | LockBody<Result>,
    ): Promise<Result> =>
      watchCall(() => {
        const [body, options] = bodyAndOptions('request', first, second)
        return acquire(slots, options).then((lock) => {
          const run = () => runInsideRecipe(lockspace, partsOf(lock), () => body(lock))
          return (runUnder<Result>).call(run, lock)
        })
      }),
  }
}

function acquire(slots: Slots, options: SlotOptions = {}): Promise<Lock> {
  const { weight = 1, maxHoldMs, signal, timeoutMs, noDeadlockWait } = checked(slots, options)
  const { lockspace, names } = slots
  const wanted = { lockspace, names, count: weight, mode: 'EX' } as const
  return waitUnlessSelfBlocked(wanted, options, (limit) => {
    const limits = { signal, timeoutMs, noDeadlockWait, ...limit } as WaitOptions
    return runAsTask(lockspace, slots.name || '-', limits, (left) =>
      take(slots, weight, maxHoldMs, { ...limits, ...left }),
    )
  })
}

function take(
  slots: Slots,
  weight: number,
  maxHoldMs: number | undefined,
  limits: WaitOptions,
): Promise<Lock> {
  const timeLeft = deadline(limits)
  return SemaphoreQueue.of(slots)
    .take(slots, weight, limits)
    .then((locks) => handOut(slots, locks, maxHoldMs) ?? take(slots, weight, maxHoldMs, timeLeft()))
}

function checked({ name, names }: Slots, options: SlotOptions): SlotOptions {
  assertOptions(isSlotOptions, options, 'a slot')
  if ((options.weight ?? 1) <= names.length) return options
  throw new TypeError(`weight: ${options.weight} is more than the ${names.length} slots of ${name}`)
}

/** Gives all back if one was lost while the call waited for its other requests. The caller then starts again. */
function handOut(slots: Slots, locks: readonly Lock[], maxHoldMs?: number): Lock | undefined {
  if (!locks.every(({ held }) => held)) {
    releaseAll(locks)
    return undefined
  }
  const queue = SemaphoreQueue.of(slots)
  for (const lock of locks) queue.noteUse(limitHold(lock, maxHoldMs))
  return joinLocks(locks)
}
