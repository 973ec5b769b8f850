/** Hands a lock to another process. In between it is a reservation that only its ticket redeems. */

import {
  endedByClient,
  handOverMsMax,
  isCompatible,
  isSameRange,
} from '@holdfast/lock-engine/internal'
import type { Millis } from '@holdfast/primitives'
import { isFlag, isShape, worded } from '@holdfast/primitives/internal'
import { textOfName } from '@holdfast/session'
import { checkedOptions, isSignal, isTimeLeft } from '../base/check-options.ts'
import { LockLostError, LockRefusedError, OrphanNotFoundError } from '../base/errors.ts'
import { abortable } from '../base/waiting.ts'
import { withDefaults } from '../lock/defaults.ts'
import type { UnlockOptions } from '../lock/granted-lock-options.ts'
import { isHoldLimit } from '../lock/hold-limit.ts'
import { partsOf } from '../lock/joint-lock.ts'
import type { Lock } from '../lock/lock.ts'
import { LockRecord } from '../lock/lock-record.ts'
import type { AcquireOptions } from '../lock/request-options.ts'
import {
  cancel,
  hasJustCommitted,
  probeCommit,
  reserve,
  unreserve,
  withinLimits,
} from '../lock/reservation.ts'
import { type Lockspace, NamedLockspace } from '../lockspace/lockspace.ts'
import { repeatInAnySession } from '../session/queries.ts'
import { textOfTicket, ticketOf } from './ticket.ts'

/** How long a ticket lasts, and how long the call waits for it. */
export interface HandOverOptions {
  /** The lock is free again when nobody has redeemed the ticket within so many ms. Default 60,000; at most 30 days. */
  readonly withinMs?: Millis
  /** Ends the wait for the members and the store. The program then still holds the lock. */
  readonly signal?: AbortSignal
  /** Ends that wait after so many ms, with `LockTimeoutError`. */
  readonly timeoutMs?: Millis
}

/** The options for the lock that a ticket brings. It keeps its mode, range and owner. */
export interface RedeemOptions
  extends Pick<
    AcquireOptions,
    'useValue' | 'notify' | 'persistent' | 'signal' | 'timeoutMs' | 'maxHoldMs'
  > {}

const WITHIN_MS: Millis = 60_000
const VOID = 'the ticket was redeemed, or its time is over, or the cluster has lost it'
const CONVERTING = 'await the conversion before the hand-over'
/** An unlock with an option goes to the node, even for a lock with `keep`. */
const WITHOUT_KEEPING: UnlockOptions = { invalidate: false }
const isTicketTime = worded(
  'a number of ms above 0, and at most 30 days',
  (value): value is number => typeof value === 'number' && value > 0 && value <= handOverMsMax,
)
const isHandOverOptions = isShape<HandOverOptions>(
  {},
  { withinMs: isTicketTime, signal: isSignal, timeoutMs: isTimeLeft },
)
const isRedeemOptions = isShape<RedeemOptions>(
  {},
  {
    useValue: isFlag,
    notify: isFlag,
    persistent: isFlag,
    signal: isSignal,
    timeoutMs: isTimeLeft,
    maxHoldMs: isHoldLimit,
  },
)

/**
 * Gives the lock up, and resolves with a ticket for it. The lock keeps blocking others until `redeem` takes
 * it or the ticket expires. The program may exit meanwhile. The ticket survives the failure of any node, and of
 * all nodes.
 *
 * Rejects like `unlock`. Rejects with `LockRefusedError` for a child lock, during a conversion, and when the cluster
 * has no room for more tickets. The program then still holds the lock.
 */
export async function handOver(lock: Lock, options: HandOverOptions = {}): Promise<string> {
  const checked = checkedOptions(isHandOverOptions, options, '`handOver`')
  const record = lock?.handle
  if (!(record instanceof LockRecord)) throw new TypeError('`handOver` needs a lock from `acquire`')
  if (partsOf(lock).length > 1) throw new TypeError('a lock on several slots cannot be handed over')
  lock.assertHeld()
  const forMs = Math.ceil(checked.withinMs ?? WITHIN_MS)
  const id = await withinLimits(record, checked, (signal) =>
    leaveReservation(lock, record, forMs, signal),
  )
  return textOfTicket({ ...record.resource, mode: record.lastMode, forMs, id })
}

/**
 * Unlocks only after the reservation is safe, so a failure at any moment leaves the lock or a valid ticket.
 * Returns the id.
 */
async function leaveReservation(
  lock: Lock,
  record: LockRecord,
  forMs: Millis,
  signal: AbortSignal,
): Promise<string> {
  assertAtRest(lock, record)
  const { mode, range } = lock
  const id = await reserve(record, { forMs, isMarker: false }, signal).catch((error: unknown) => {
    lock.assertHeld()
    throw error
  })
  if (id === undefined) {
    assertAtRest(lock, record)
    throw new LockRefusedError(record.subject(), 'the node no longer has the lock')
  }
  try {
    // The lock has lasted until every master had the reservation, so nobody was granted in between.
    assertAtRest(lock, record)
    if (lock.mode !== mode || !isSameRange(lock.range, range))
      throw new LockRefusedError(record.subject(), CONVERTING)
    await lock.unlock(WITHOUT_KEEPING).catch((error: unknown) => {
      if (!LockLostError.is(error)) throw error
    })
    return id
  } catch (error) {
    await cancel(record, id)
    throw error
  }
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
  const given = checkedOptions(isRedeemOptions, options, '`redeem`')
  const { space: own, name, mode, ...params } = ticketOf(ticket)
  const internals = NamedLockspace.internalsOf(space)
  if (internals === undefined) throw new TypeError('`redeem` needs a lockspace of a cluster')
  const { context, acquire } = internals
  const checked = withDefaults(given, context.defaults)
  if (context.space !== own)
    throw new TypeError(`the ticket is of the lockspace ${textOfName(own)}, not ${space.name}`)
  const hasLimit = (checked.signal ?? checked.timeoutMs) !== undefined
  // `spend` cannot be undone, so the call waits out an outage here, where a limit or a shutdown may end it.
  const prepare = async (signal: AbortSignal | undefined): Promise<void> => {
    if (signal === undefined) return
    const probe = repeatInAnySession(
      () => context.manager.next(signal),
      async (session) => {
        if (hasLimit || !hasJustCommitted(session)) await probeCommit(session, own, signal)
      },
    )
    await abortable(probe, signal)
  }
  const bytes = Uint8Array.from(Buffer.from(name, 'latin1'))
  try {
    // The lock keeps the owner that it has, so that of the lockspace does not count.
    const { owner: _, ...ownerless } = context
    const terms = {
      // An `Infinity` of the call must reach `acquire`, which knows the defaults, too.
      ...given,
      ...checked,
      mode,
      redeem: params.id + endedByClient,
    }
    const lock = await acquire(ownerless, bytes, terms, { redemption: { prepare } })
    await spend(lock, params.id)
    return lock
  } catch (error) {
    if (OrphanNotFoundError.is(error)) error.message += `: ${VOID}`
    throw error
  }
}

/** The program gets the lock only after its ticket has ended everywhere, so no failure lets it work again. */
async function spend(lock: Lock, id: string): Promise<void> {
  const record = lock.handle as LockRecord
  try {
    const isFirst = await unreserve(record.home, record.resource.space, id).finally(() =>
      lock.assertHeld(),
    )
    // Nodes forget in a restart who has ended a ticket. Each redeemer holds its lock from before that end until
    // after it, so a lock that conflicts with itself has had no rival.
    const isExclusive =
      !isCompatible(lock.mode, lock.mode) && record.home.machine.ledger.isOwnerless(record.number)
    if (!isFirst && !isExclusive) throw new OrphanNotFoundError(record.subject())
  } catch (error) {
    lock.release()
    throw error
  }
}

/** Throws if the lock cannot be handed over now. Another call may have begun an unlock or a conversion. */
function assertAtRest(lock: Lock, record: LockRecord): void {
  lock.assertHeld()
  if (record.resource.path !== undefined)
    throw new LockRefusedError(record.subject(), 'a lock below a parent cannot be handed over')
  if (record.pendingConversions > 0) throw new LockRefusedError(record.subject(), CONVERTING)
}
