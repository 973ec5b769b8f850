/** Hands a lock to another process. In between it is an orphan that only its ticket adopts. */
import { randomBytes } from 'node:crypto'
import { handOverMsMax, orphanNotReady } from '@holdfast/lock-engine/internal'
import type { Millis } from '@holdfast/primitives'
import { isFlag, isShape, worded } from '@holdfast/primitives/internal'
import { textOfName } from '@holdfast/session'
import { delay } from '@holdfast/transport/timers'
import { abortable } from '../base/abortable.ts'
import { assertOptions, isSignal, isTimeLeft } from '../base/check-options.ts'
import {
  LockLostError,
  LockRefusedError,
  type LockSubject,
  OrphanNotFoundError,
} from '../base/errors.ts'
import { backoffMs } from '../base/retry.ts'
import type { UnlockOptions } from '../lock/granted-lock-options.ts'
import { GrantedLock, type Lock } from '../lock/lock.ts'
import { LockRecord } from '../lock/lock-record.ts'
import type { AcquireOptions } from '../lock/request-options.ts'
import { type Lockspace, NamedLockspace } from '../lockspace/lockspace.ts'
import { repeatInAnySession } from '../session/query-any.ts'
import type { Session } from '../session/session.ts'
import { textOfTicket, ticketOf } from './ticket.ts'

/** How long a ticket lasts. */
export interface HandOverOptions {
  /** The lock is free again when nobody has redeemed the ticket within so many ms. Default 60,000; at most 30 days. */
  readonly withinMs?: Millis
}

/** The options for the lock that a ticket brings. It keeps its mode, range and owner. */
export interface RedeemOptions
  extends Pick<AcquireOptions, 'useValue' | 'notify' | 'persistent' | 'signal' | 'timeoutMs'> {}

const WITHIN_MS: Millis = 60_000
const isTicketTime = worded(
  'a number of ms above 0, and at most 30 days',
  (value): value is number => typeof value === 'number' && value > 0 && value <= handOverMsMax,
)
const isHandOverOptions = isShape<HandOverOptions>({}, { withinMs: isTicketTime })
const isRedeemOptions = isShape<RedeemOptions>(
  {},
  { useValue: isFlag, notify: isFlag, persistent: isFlag, signal: isSignal, timeoutMs: isTimeLeft },
)

/**
 * Gives the lock up, and resolves with a ticket for it. The lock keeps blocking others until `redeem` takes
 * it or the ticket expires. The program may exit meanwhile. If its node dies before redemption, the lock is
 * freed and the ticket is void.
 *
 * Rejects like `unlock`. Rejects with `LockRefusedError` for a child lock, during a conversion, and while any
 * member runs a release without tickets. The program then still holds the lock.
 */
export async function handOver(lock: Lock, options: HandOverOptions = {}): Promise<string> {
  assertOptions(isHandOverOptions, options, '`handOver`')
  const record = lock?.handle
  if (!(record instanceof LockRecord)) throw new TypeError('`handOver` needs a lock from `acquire`')
  const { home, resource } = record
  const first = home.branchOf ?? home
  lock.assertHeld()
  first.unrouted.add(resource.space)
  // If the branch's node is partitioned from its peers, this waits until the lock has failed over.
  if (first !== home) await flush(first, record)
  // The end of the session shows as the loss of the lock.
  await assertTicketsSupported(home, record.subject()).finally(() => lock.assertHeld())
  // Another call may have begun an unlock meanwhile.
  lock.assertHeld()
  const refusal = refusalOf(record)
  if (refusal !== undefined) throw new LockRefusedError(record.subject(), refusal)
  const params = {
    id: randomBytes(16).toString('base64url'),
    forMs: Math.ceil(options.withinMs ?? WITHIN_MS),
  }
  const ticket = textOfTicket({ ...resource, ...params, mode: lock.mode })
  const { opened } = home
  await lock.unlock({ orphan: true, handOver: params } as UnlockOptions)
  // A session failover completes that call without the node's answer.
  const isSure = home.opened === opened && !home.isBetweenNodes
  // Another node may get the ticket next, so the master must know of it.
  await flush(home, record)
  if (isSure && first === home) return ticket
  // The orphan ends with its node, and that must not be one which only routing has chosen.
  const again = await takeBack(first, record, params.id)
  if (again !== undefined) return await handOver(again, options).finally(() => again.release())
  if (first.ended !== undefined) throw new LockLostError(record.subject(), lock.token, first.ended)
  // While the branch's node lives, the ticket has only expired, or that node still keeps the lock.
  if (isSure && home.opened === opened && home.canGrant) return ticket
  const detail = 'the session has moved during the hand-over, so there is no ticket'
  throw new LockLostError(record.subject(), lock.token, { reason: 'connection-lost', detail })
}

/**
 * Takes the lock that `handOver` has left for this ticket, on any node. A lock that can write gets a new
 * fencing token. If `signal` or `timeoutMs` ends the call, the ticket stays valid.
 *
 * Rejects with `OrphanNotFoundError` when the ticket is already redeemed, expired or void. Another program
 * may have held the lock since. Rejects with `TypeError` for a string that is not a ticket of this lockspace.
 */
export async function redeem(
  space: Lockspace,
  ticket: string,
  options: RedeemOptions = {},
): Promise<Lock> {
  assertOptions(isRedeemOptions, options, '`redeem`')
  const { space: own, name, mode, ...params } = ticketOf(ticket)
  const context = NamedLockspace.contextOf(space)
  if (context === undefined) throw new TypeError('`redeem` needs a lockspace of a cluster')
  if (context.space !== own)
    throw new TypeError(`the ticket is of the lockspace ${textOfName(own)}, not ${space.name}`)
  const subject = { resource: { space: own, name }, mode }
  const prepare = (signal: AbortSignal | undefined): Promise<void> =>
    abortable(
      repeatInAnySession(
        () => context.manager.next(signal),
        (one) => assertTicketsSupported(one, subject),
      ),
      signal,
    )
  const bytes = Uint8Array.from(Buffer.from(name, 'latin1'))
  const adopting = NamedLockspace.redeem(context, bytes, { ...options, mode }, { params, prepare })
  return await adopting.catch((error: unknown) => {
    if (OrphanNotFoundError.is(error)) error.message += `: ${VOID}`
    throw error
  })
}

const VOID = 'the ticket was redeemed, or its time is over, or the node that kept the lock has died'

function flush(session: Session, { resource }: LockRecord): Promise<void> {
  return new Promise((resolve) => session.flush(resource, resolve))
}

function refusalOf({ resource, pendingConversions }: LockRecord): string | undefined {
  if (resource.path !== undefined) return 'a lock below a parent cannot be handed over'
  return pendingConversions > 0 ? 'await the conversion before the hand-over' : undefined
}

/** A node of an earlier release would end the session at such a call, or keep the orphan for ever. */
async function assertTicketsSupported(session: Session, subject: LockSubject): Promise<void> {
  const { directory } = await session.ask({ kind: 'query', what: 'status' })
  if (directory !== undefined) return
  throw new LockRefusedError(subject, 'a node is of a release without tickets: upgrade all nodes')
}

/** Redeems the program's own ticket, if the hand-over has taken place. */
async function takeBack(
  home: Session,
  { resource, lastMode: mode }: LockRecord,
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
