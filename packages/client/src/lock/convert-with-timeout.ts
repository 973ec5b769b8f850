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
import type { LockMode, Outcome } from '@holdfast/session/internal'
import { LAG_MS } from '../base/call-watcher.ts'
import { sharedValue } from '../base/copies.ts'
import { LockInDoubtError } from '../base/errors.ts'
import { rangeOf } from '../base/name.ts'
import { timeoutClock } from '../base/waiting.ts'
import type { ConvertFlags, ConvertOptions } from './granted-lock-options.ts'
import type { Completion } from './lock-handle.ts'
import type { LockRecord } from './lock-record.ts'

/** How long the client waits for the answer to its cancel, in ms. */
const ANSWER_MS = 150

/** For each lock, promises that settle when its abandoned conversions have completed. */
const abandoned = sharedValue('abandoned', new WeakMap<LockRecord, Set<Promise<boolean>>>())

/** Resolves with `undefined` when the node has not answered in time, and the lock keeps its mode. */
export function convertWithTimeout(
  lock: LockRecord,
  mode: LockMode,
  { signal, ...flags }: ConvertFlags & Pick<ConvertOptions, 'signal'>,
  endsAt: Instant | undefined = flags.timeoutMs === undefined
    ? undefined
    : timeoutClock.now() + flags.timeoutMs,
): Promise<Completion | undefined> {
  const [earlier] = abandoned.get(lock) ?? []
  if (earlier !== undefined)
    return race(lock, earlier, endsAt, signal).then((hasEnded) => {
      if (hasEnded === undefined) return undefined
      lock.assertHeld()
      return convertWithTimeout(lock, mode, { ...flags, ...(signal && { signal }) }, endsAt)
    })
  const converting = lock.convert(mode, flags)
  if (endsAt === undefined && signal === undefined) return converting
  return race(lock, converting, endsAt, signal).then(
    (answer) => answer ?? abandon(lock, converting, { ...flags, mode }, signal),
  )
}

async function abandon(
  lock: LockRecord,
  converting: Promise<Completion>,
  { mode, ...flags }: ConvertFlags & { readonly mode: LockMode },
  signal: AbortSignal | undefined,
): Promise<Completion | undefined> {
  void lock.cancel()
  const from = lock.claim
  const range = flags.range === undefined ? from.range : rangeOf(flags.range)
  const isReversible =
    lock.pendingConversions === 1 && flags.value === undefined && !givesUp(from, { mode, range })
  // Later conversions wait from now on, because the undoing would take their grants back, too.
  const end = holdBackConversions(lock)
  const late = await race(lock, converting, timeoutClock.now() + ANSWER_MS - LAG_MS)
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

/** The value of the promise, or `undefined` when the timeout or the abort comes first. */
function race<Value>(
  { home: { host } }: LockRecord,
  promise: Promise<Value>,
  deadline: Instant | undefined,
  signal?: AbortSignal,
): Promise<Value | undefined> {
  return new Promise((resolve) => {
    const end = (): void => {
      host.watcher.remove(call)
      host.note({ begin: () => resolve(undefined) }, 'ending')
    }
    const call = { ...UNWATCHED, deadline, signal, onTimeout: end, handleEvent: end }
    host.watcher.add(call)
    if (signal?.aborted) end()
    const unwatch = (value: Value): Value => {
      host.watcher.remove(call)
      return value
    }
    // An async stack trace follows `resolve` only where it is the handler itself.
    void promise.then(unwatch).then(resolve)
  })
}

const UNWATCHED = { before: undefined, behind: undefined, watch: undefined }
