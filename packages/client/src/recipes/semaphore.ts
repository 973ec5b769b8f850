/**
 * A counting semaphore across all programs.
 *
 *     const exports = semaphore(lockspace, 'exports', { slots: 3 })
 *     await exports.request((slot) => exportReport(slot.signal))
 *
 * Invariant: whoever is inside holds its slots, the locks `exports/1` to `exports/3`, in EX. The limit rests on
 * that alone, so it is shared with clients of any release. Who is next is decided by one queue, `exports/queue-of-3`,
 * whose master grants *permits* that name free slots.
 */

import { permitsMax } from '@holdfast/lock-engine/internal'
import { isShape, option } from '@holdfast/primitives/internal'
import { withCallerStack } from '../base/caller-stack.ts'
import { checkedOptions, rejecting } from '../base/check-options.ts'
import { LockTimeoutError } from '../base/errors.ts'
import { resourceOf } from '../base/name.ts'
import { deadline, type WaitOptions } from '../base/waiting.ts'
import { withDefaults } from '../lock/defaults.ts'
import { partsOf } from '../lock/joint-lock.ts'
import type { Lock } from '../lock/lock.ts'
import { traceFailure } from '../lock/traces.ts'
import { type LockBody, type Lockspace, runUnder } from '../lockspace/lockspace.ts'
import { runThrottled } from '../lockspace/throttled-call.ts'
import { watchCall } from '../session/running-tasks.ts'
import { bodyAndOptions, type HoldOptions, holdChecks, type OptionsFirst } from './arguments.ts'
import { runInsideRecipe, waitUnlessSelfBlocked } from './nested-calls.ts'
import { type Admission, Entry } from './semaphore-entry.ts'
import { handOut } from './semaphore-hold.ts'
import { Slots } from './semaphore-slots.ts'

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
  /** Takes a slot without waiting. `undefined` when too few are free, or earlier callers wait for them. */
  tryAcquire(options?: SlotOptions): Promise<Lock | undefined>
  /** Runs `body` in a slot, and resolves with its result, like `request` of a lockspace. */
  request<Result>(body: LockBody<Result>, options?: SlotOptions): Promise<Result>
}

/** Tells how full a semaphore is. `Semaphore` leaves this out, so that a stub need not implement it. */
export interface SemaphoreUsage {
  /** How many slots all programs hold. It costs a query for each slot, and is no atomic snapshot. */
  inUse(): Promise<number>
}

const isSize = isShape<SemaphoreOptions>({ slots: option.whole(1, permitsMax) }, {})
const isSlotOptions = isShape<SlotOptions>(
  {},
  { ...holdChecks, weight: option.whole(1, permitsMax) },
)

/** Throws `TypeError` for a wrong name or number of slots, and for any other option. */
export function semaphore(
  lockspace: Lockspace,
  name: string,
  size: SemaphoreOptions,
): OptionsFirst<'request', SlotOptions> & Semaphore & SemaphoreUsage {
  const slots = new Slots(lockspace, name, checkedOptions(isSize, size, 'a semaphore').slots)
  return {
    acquire: (options) => watchCall(() => acquire(slots, options)),
    async tryAcquire(options = {}) {
      const { weight = 1, maxHoldMs, ...limits } = checked(slots, options)
      return await tryToTake({ slots, weight, maxHoldMs, timeLeft: deadline(limits) }).catch(
        (error: unknown) => fail(slots, limits, error),
      )
    },
    inUse: () => slots.countInUse(),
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

function acquire(slots: Slots, given: SlotOptions = {}): Promise<Lock> {
  const options = checked(slots, given)
  const { weight = 1, maxHoldMs, signal, timeoutMs, noDeadlockWait } = options
  const { lockspace } = slots
  const wanted = {
    lockspace,
    get names() {
      return slots.names
    },
    count: weight,
    mode: 'EX',
  } as const
  return waitUnlessSelfBlocked(wanted, options, (limit) => {
    const limits = { signal, timeoutMs, noDeadlockWait, ...limit } as WaitOptions
    return runThrottled(lockspace, slots.name, limits, (left) => {
      const caller = { slots, weight, maxHoldMs, timeLeft: deadline({ ...limits, ...left }) }
      return rejecting(() => take(caller)).catch((error: unknown) => fail(slots, limits, error))
    })
  })
}

interface Caller {
  readonly slots: Slots
  readonly weight: number
  readonly maxHoldMs: number | undefined
  timeLeft(): WaitOptions
}

function take(caller: Caller): Promise<Lock> {
  const { slots, weight, maxHoldMs, timeLeft } = caller
  const limits = timeLeft()
  if (slots.size > 1 && (limits.timeoutMs ?? Infinity) <= 0) return takeNow(caller)
  const entering =
    slots.size === 1
      ? slots.wait(slots.nameOf(1), limits).then(withoutPermit)
      : slots
          .waitForPermit(weight, limits)
          .then((permit) => new Entry(slots, weight, timeLeft).run(permit, true))
  return entering.then(
    (admission) => (admission && handOut(slots, admission, maxHoldMs)) ?? take(caller),
  )
}

async function takeNow(caller: Caller): Promise<Lock> {
  const lock = await tryToTake(caller)
  if (lock !== undefined) return lock
  const resource = resourceOf({
    space: caller.slots.lockspace.name,
    name: caller.slots.name,
  })
  throw new LockTimeoutError({ resource, mode: 'EX' }, 'too few slots are free', 'busy')
}

async function tryToTake(caller: Caller): Promise<Lock | undefined> {
  const admission = await tryToEnter(caller)
  return (
    admission && (handOut(caller.slots, admission, caller.maxHoldMs) ?? (await tryToTake(caller)))
  )
}

async function tryToEnter({ slots, weight, timeLeft }: Caller): Promise<Admission | undefined> {
  if (slots.size === 1) return withoutPermit(await slots.try(slots.nameOf(1), timeLeft()))
  const permit = await slots.tryPermit(weight, 'CR', timeLeft())
  return permit && (await new Entry(slots, weight, timeLeft).run(permit, false))
}

/** A single slot is its own queue. */
function withoutPermit(slot: Lock | undefined): Admission | undefined {
  return slot && { locks: [slot], permits: [] }
}

function fail({ lockspace, name }: Slots, limits: WaitOptions, error: unknown): Promise<never> {
  return traceFailure(lockspace.name, name, limits, withCallerStack(error, limits.signal))
}

function checked({ name, size, defaults }: Slots, given: SlotOptions): SlotOptions {
  const options = withDefaults(checkedOptions(isSlotOptions, given, 'a slot'), defaults)
  if ((options.weight ?? 1) <= size) return options
  throw new TypeError(`weight: ${options.weight} is more than the ${size} slots of ${name}`)
}
