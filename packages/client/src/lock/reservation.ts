/**
 * A reservation keeps the claim of a lock on all nodes and in the store, for a fixed time. Both calls are
 * idempotent, so they are repeated after a failover or a view change.
 */
import { randomBytes } from 'node:crypto'
import { reservationPrefix } from '@holdfast/lock-engine/internal'
import type { Millis } from '@holdfast/primitives'
import type { SessionEvent } from '@holdfast/session'
import { delay } from '@holdfast/transport/timers'
import { CallRefusedError, LockRefusedError } from '../base/errors.ts'
import { backoffMs } from '../base/retry.ts'
import type { LockRecord } from './lock-record.ts'

type Answer = Extract<SessionEvent, { readonly kind: 'reserved' }>

export function randomId(): string {
  return randomBytes(16).toString('base64url')
}

/**
 * Returns the id of a new reservation. `undefined` if the lock is gone, or a member has no reservations.
 * Rejects with `LockRefusedError` when the cluster has no room.
 */
export async function reserve(
  lock: LockRecord,
  terms: { readonly forMs: Millis; readonly isMarker: boolean },
): Promise<string | undefined> {
  const id = reservationPrefix + randomId()
  const call = {
    kind: 'reserve',
    space: lock.resource.space,
    id,
    held: lock.number,
    ...terms,
  } as const
  const isDone = await succeeds(() => lock.home.ask(call)).catch((error: unknown) => {
    if (!CallRefusedError.is(error)) throw error
    throw new LockRefusedError(lock.subject(), error.message.replace('reserve refused: ', ''))
  })
  return isDone ? id : undefined
}

/** Ends a reservation, through the session of this lock. True for at most one call per id. */
export function unreserve({ home, resource: { space } }: LockRecord, id: string): Promise<boolean> {
  const call = { kind: 'unreserve', space, id, nonce: randomId() } as const
  return succeeds(() => home.ask(call))
}

async function succeeds(ask: () => Promise<Answer>): Promise<boolean> {
  for (let tries = 0; ; tries += 1) {
    const { outcome } = await ask()
    if (outcome !== 'retry') return outcome === 'done'
    await delay(backoffMs(5, tries, 5))
  }
}
