/**
 * A reservation keeps the claim of a lock on all nodes and in the store, for a fixed time. Both calls are
 * idempotent, so they are repeated after a failover or a view change.
 */
import { randomBytes } from 'node:crypto'
import { reservationPrefix } from '@holdfast/lock-engine/internal'
import type { Instant, Millis } from '@holdfast/primitives'
import type { SessionEvent } from '@holdfast/session'
import { delay, performance } from '@holdfast/transport/timers'
import { CallRefusedError, LockRefusedError, LockTimeoutError } from '../base/errors.ts'
import { backoffMs } from '../base/retry.ts'
import { abortable, type WaitOptions, withTimeout } from '../base/waiting.ts'
import type { Session } from '../session/session.ts'
import type { LockRecord } from './lock-record.ts'

type Answer = Extract<SessionEvent, { readonly kind: 'reserved' }>

function randomId(): string {
  return randomBytes(16).toString('base64url')
}

export function newReservationId(): string {
  return reservationPrefix + randomId()
}

/** Runs the steps with a signal that also aborts at the timeout. */
export async function withinLimits<Result>(
  lock: LockRecord,
  limits: WaitOptions,
  steps: (signal: AbortSignal) => Promise<Result>,
): Promise<Result> {
  const why = 'a member or the store has not confirmed the ticket or marker'
  return await withTimeout(limits, () => new LockTimeoutError(lock.subject(), why), steps)
}

/**
 * Returns the id of a new reservation. `undefined` if the lock is gone.
 * Rejects with `LockRefusedError` when the cluster has no room.
 */
export async function reserve(
  lock: LockRecord,
  terms: { readonly forMs: Millis; readonly isMarker: boolean },
  signal: AbortSignal,
  id: string = newReservationId(),
): Promise<string | undefined> {
  const call = {
    kind: 'reserve',
    space: lock.resource.space,
    id,
    held: lock.number,
    ...terms,
  } as const
  const isDone = await succeeds(lock, (home) => home.ask(call), signal).catch((error: unknown) => {
    if (CallRefusedError.is(error))
      throw new LockRefusedError(lock.subject(), error.message.replace('reserve refused: ', ''))
    // This queues behind the call, so it works even if the program exits before the store is back.
    void cancel(lock, id)
    throw error
  })
  return isDone ? id : undefined
}

/** Ends a reservation. True for at most one call per id. */
export function unreserve(
  session: Session,
  space: string,
  id: string,
  signal?: AbortSignal,
): Promise<boolean> {
  const call = { kind: 'unreserve', space, id, nonce: randomId() } as const
  return succeeds({ home: session }, (home) => home.ask(call), signal)
}

/** The longest wait for a clean-up, which then goes on in the background. */
const CANCEL_MS: Millis = 1_000

/** Ends a reservation that is no longer needed. A failure is harmless, because it expires. */
export async function cancel({ home, resource }: LockRecord, id: string): Promise<void> {
  const ending = unreserve(home, resource.space, id).catch(() => undefined)
  await Promise.race([ending, delay(CANCEL_MS, undefined, { ref: false })])
}

/** For so long, the answer to another call tells as much as that to a probe. */
const RECENT_MS: Millis = 20
const committedAt = new WeakMap<Session, Instant>()

export function hasJustCommitted(session: Session): boolean {
  return performance.now() - (committedAt.get(session) ?? Number.NEGATIVE_INFINITY) < RECENT_MS
}

/** Resolves when the cluster has committed a no-op, so all members and the store answer. */
export async function probeCommit(
  session: Session,
  space: string,
  signal: AbortSignal,
): Promise<void> {
  await unreserve(session, space, newReservationId(), signal).catch((error: unknown) => {
    // The caller's next step reports missing rights.
    if (!CallRefusedError.is(error)) throw error
  })
}

async function succeeds(
  at: { readonly home: Session },
  ask: (home: Session) => Promise<Answer>,
  signal?: AbortSignal,
): Promise<boolean> {
  for (let tries = 0; ; tries += 1) {
    signal?.throwIfAborted()
    const { outcome } = await abortable(ask(at.home), signal)
    if (outcome === 'done') committedAt.set(at.home, performance.now())
    if (outcome !== 'retry') return outcome === 'done'
    await delay(backoffMs(5, tries, 5))
  }
}
