/**
 * The hand-over where there are no reservations: on a single node of 0.3.0, and while a member runs
 * 0.2.0. The lock becomes an orphan of the program's node, which only its ticket adopts. Such a cluster gets no
 * routing to branches.
 */
import { orphanNotReady } from '@holdfast/lock-engine/internal'
import type { Millis } from '@holdfast/primitives'
import { delay } from '@holdfast/transport/timers'
import { LockLostError } from '../base/errors.ts'
import { backoffMs } from '../base/retry.ts'
import type { UnlockOptions } from '../lock/granted-lock-options.ts'
import { GrantedLock, type Lock } from '../lock/lock.ts'
import { LockRecord } from '../lock/lock-record.ts'
import { randomId } from '../lock/reservation.ts'

/** Returns the id for the ticket, or the lock again if the caller has to repeat the hand-over. */
export async function leaveOrphan(
  lock: Lock,
  record: LockRecord,
  forMs: Millis,
): Promise<string | Lock> {
  const { home } = record
  const params = { id: randomId(), forMs }
  const { settlements } = home.machine
  await lock.unlock({ orphan: true, handOver: params } as UnlockOptions)
  // A session failover completes that call without the node's answer, but only once it has the next connection.
  const isSure = home.machine.settlements === settlements
  // Another node may get the ticket next, so the master must know of it.
  await new Promise<void>((resolve) => home.flush(record.resource, resolve))
  if (isSure) return params.id
  const again = await takeBack(record, params.id)
  if (again !== undefined) return again
  if (home.ended !== undefined) throw new LockLostError(record.subject(), lock.token, home.ended)
  const detail = 'the session has moved during the hand-over, so there is no ticket'
  throw new LockLostError(record.subject(), lock.token, { reason: 'connection-lost', detail })
}

/** Redeems the program's own ticket, if the hand-over has taken place. */
async function takeBack(
  { home, resource, lastMode: mode }: LockRecord,
  redeem: string,
): Promise<Lock | undefined> {
  const params = { resource, mode, redeem, useValue: false, notify: false }
  for (let tries = 0; ; tries += 1) {
    const lock = new LockRecord(home, resource, mode)
    lock.enqueue({ kind: 'adopt', call: home.nextNumber(), lock: lock.number, ...params }, {})
    const { outcome, reason } = await lock.completion
    if (reason !== orphanNotReady) return outcome === 'granted' ? new GrantedLock(lock) : undefined
    await delay(backoffMs(5, tries, 5))
  }
}
