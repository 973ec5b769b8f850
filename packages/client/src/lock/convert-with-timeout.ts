/**
 * Enforces the timeout and signal of `Lock.convert` on the client, even while the node hangs or cannot grant.
 *
 *     timeout or abort ──► cancel ──► no answer ──► the call fails ──► a late grant is undone
 *
 * The client can undo only a conversion that gives nothing up, writes no value, and is the only pending one
 * on its lock. Any other fails with `LockInDoubtError`.
 */
import { type Claim, givesUp } from '@holdfast/lock-engine/internal'
import type { Instant } from '@holdfast/primitives'
import type { LockMode, Outcome } from '@holdfast/session'
import { LockInDoubtError } from '../base/errors.ts'
import { rangeOf } from '../base/name.ts'
import { untilAbort } from '../base/on-abort.ts'
import { timeoutClock } from '../base/timeout-clock.ts'
import type { ConvertFlags, ConvertOptions } from './granted-lock-options.ts'
import type { Completion } from './lock-handle.ts'
import type { LockRecord } from './lock-record.ts'

/** The client cancels this many ms after `timeoutMs`, so that the node usually ends the wait itself. */
const CANCEL_AFTER_MS = 100
/** How long the client waits for the answer to its cancel, in ms. */
const ANSWER_MS = 150

/** For each lock, promises that settle when its abandoned conversions have completed. */
const abandoned = new WeakMap<LockRecord, Set<Promise<boolean>>>()

/** Resolves with `undefined` when the node has not answered in time, and the lock keeps its mode. */
export async function convertWithTimeout(
  lock: LockRecord,
  mode: LockMode,
  { signal, ...flags }: ConvertFlags & Pick<ConvertOptions, 'signal'>,
): Promise<Completion | undefined> {
  const endsAt = timeoutClock.now() + (flags.timeoutMs ?? Infinity) + CANCEL_AFTER_MS
  for (const earlier of abandoned.get(lock) ?? []) {
    if ((await raceDeadline(endsAt, earlier, signal)) === undefined) return
    lock.assertHeld()
  }
  const converting = lock.convert(mode, flagsForNode(flags))
  const answer = await raceDeadline(endsAt, converting, signal)
  if (answer !== undefined) return answer
  void lock.cancel()
  const from = lock.claim
  const range = flags.range === undefined ? from.range : rangeOf(flags.range)
  const isReversible =
    lock.pendingConversions === 1 && flags.value === undefined && !givesUp(from, { mode, range })
  // Later conversions wait from now on, because the undoing would take their grants back, too.
  const end = holdBackConversions(lock)
  const late = await raceDeadline(timeoutClock.now() + ANSWER_MS, converting)
  if (late !== undefined) {
    end()
    const isTimedOut = late.outcome === 'cancelled' && signal?.aborted !== true
    return isTimedOut ? { ...late, outcome: 'timed-out' } : late
  }
  const outcome = converting.then((completion) => completion.outcome)
  // A conversion through the handle does not wait.
  const canUndo = isReversible && lock.pendingConversions === 1
  void undoLateGrant(lock, outcome, canUndo ? from : undefined).then(end)
  if (canUndo) return
  throw new LockInDoubtError({ resource: lock.resource, mode }, outcome)
}

/**
 * Strips the timeout from a `noQueue` call, which never waits at the node: older nodes refuse it. An invalid
 * one is left for the node to reject.
 */
function flagsForNode(flags: ConvertFlags): ConvertFlags {
  const { timeoutMs = 0, ...unlimited } = flags
  return flags.noQueue === true && timeoutMs > 0 ? unlimited : flags
}

/** Returns the function that lets later conversions continue. */
function holdBackConversions(lock: LockRecord): () => void {
  const ends = abandoned.get(lock) ?? new Set()
  const { promise, resolve } = Promise.withResolvers<boolean>()
  abandoned.set(lock, ends.add(promise))
  return () => resolve(ends.delete(promise))
}

/** Waits for the late answer. After a grant, converts the lock back to `undo`. */
async function undoLateGrant(
  lock: LockRecord,
  late: Promise<Outcome>,
  undo?: Claim,
): Promise<void> {
  const isGranted = (await late) === 'granted'
  // This fails if the lock is gone. A pending unlock does not prove that, because the node may refuse it.
  if (isGranted && undo !== undefined)
    await lock.convert(undo.mode, undo.range && { range: undo.range })
}

/** The value of the promise, or `undefined` when that instant or the abort comes first. */
function raceDeadline<Value>(
  endsAt: Instant,
  promise: Promise<Value>,
  signal?: AbortSignal,
): Promise<Value | undefined> {
  if (endsAt === Infinity && signal === undefined) return promise
  const limit = untilAbort([signal], (end) => {
    void promise.then(end)
    return endsAt === Infinity
      ? () => undefined
      : timeoutClock.wait(endsAt - timeoutClock.now(), end)
  })
  return Promise.race([promise, limit.then(() => undefined)])
}
