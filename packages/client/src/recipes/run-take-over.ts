/**
 * `runOnce` with `takeOver`. The callers queue for the lock of the job, and only a job that is done gets a marker.
 * The value block tells those that wait how the last run has ended. It lives only while they do.
 */

import { recipeLabels } from '@holdfast/lock-engine/internal'
import { messageOf } from '@holdfast/primitives/internal'
import { LockRefusedError } from '../base/errors.ts'
import { deadline, eitherSignal } from '../base/waiting.ts'
import { lossOf } from '../lock/body.ts'
import type { Lock } from '../lock/lock.ts'
import { bytes } from '../lock/values.ts'
import { acquireNested } from './nested-calls.ts'
import type { RunClaim } from './run-claim.ts'

/** The lock of the job; `undefined` if its run is done, or skipped. */
export async function takeOverRun(claim: RunClaim, stays: boolean): Promise<Lock | undefined> {
  const lock = await waitForTurn(claim, stays)
  if (lock === undefined) return undefined
  claim.guard(lock)
  const { marker, timeLeft, plan } = claim
  const signal = eitherSignal(timeLeft().signal, lock.signal)
  if (await claim.isMarked({ ...timeLeft(), signal })) return undefined
  await marker?.compact(lock)
  // Otherwise a full cluster would let each call repeat the job.
  const timeoutMs = Math.min(timeLeft().timeoutMs ?? Infinity, plan.commitMs)
  await marker?.probe(lock, deadline({ timeoutMs, signal }))
  lock.assertHeld()
  return lock
}

async function waitForTurn(claim: RunClaim, stays: boolean): Promise<Lock | undefined> {
  const { kind, range, claimMs, lifeMs } = claim.plan
  // This lock keeps the value block. A program that loses it may have missed the end of the job.
  const witness = await claim.tryInTime({ mode: 'NL', anyOrder: true })
  try {
    const lock = await acquireNested(claim.lockspace, claim.name, {
      ...claim.timeLeft(),
      mode: stays ? 'PW' : 'EX',
      useValue: true,
      label: recipeLabels.runOnce,
    }).then((granted) => claim.hold(granted))
    const value = lock.read(bytes)
    const last = value.state === 'valid' ? Buffer.from(value.value).toString() : ''
    if (last === doneValue(claim)) return undefined
    if (claim.isInTime()) return lock
    if (witness?.held !== true) throw claim.tooLate()
    if (kind !== 'period') return lock
    // Otherwise a job that outlasts its period would build a backlog.
    const lastStart = BigInt(/^\d+/.exec(last)?.[0] ?? range.start)
    if (lastStart < range.start) return void claim.skip(lastStart)
    // This run has failed. It is repeated while a marker of it would still be there, with half of the margin.
    if (claim.isInTime((claimMs + lifeMs) / 2)) return lock
    throw claim.tooLate()
  } finally {
    witness?.release()
  }
}

function doneValue({ plan }: RunClaim): string {
  return plan.kind === 'pause' ? '\x01' : `${plan.range.start}`
}

/** Gives the lock to the next caller, which repeats the job. */
export async function markFailed({ plan }: RunClaim, lock: Lock): Promise<void> {
  await lock.unlock({ value: Buffer.from(`${plan.range.start} failed`) }).catch(() => undefined)
}

/** Keeps the others away from a run that has begun `at` that time. Returns the error for a marker that is not stored. */
export async function markDone(
  claim: RunClaim,
  lock: Lock,
  at: number,
  stays: boolean,
): Promise<Error | undefined> {
  const limits = deadline({ timeoutMs: claim.plan.commitMs })
  const failure = await claim.marker?.set(lock, at, limits).then(
    () => undefined,
    (cause: unknown) => lossOf(lock) ?? unmarked(lock, cause),
  )
  const done = { value: Buffer.from(doneValue(claim)) }
  // CR lets those that wait for PW read the value at once. It keeps all other callers out.
  await (stays ? lock.convert('CR', done) : lock.unlock(done)).catch(() => undefined)
  return failure
}

/** The cause itself would mislead: a timeout says that nothing has run, and a closed session asks for another call. */
function unmarked({ resource }: Lock, cause: unknown): Error {
  const why = `the job is done, but has no marker, so it may run again: do not repeat the call, and remove this cause: ${messageOf(cause)}`
  return Object.assign(new LockRefusedError({ resource, mode: 'EX' }, why), { cause })
}
