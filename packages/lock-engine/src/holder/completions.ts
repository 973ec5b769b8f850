/** Completes lock calls. Each call gets exactly one completion event. */

import { type Draft, defined } from '@holdfast/primitives/internal'
import type { CycleStep, Noted } from '../model/events.ts'
import { flag, has } from '../model/flags.ts'
import type { EngineEvent, Outcome, RefusalCode, ValueBlock } from '../model/messages.ts'
import { copyRange } from '../model/range.ts'
import type { Services } from '../services/services.ts'
import { type Group, type HeldLock, noValue, type Pending, setGranted } from './lock.ts'

export interface Details {
  readonly reason?: string
  readonly code?: RefusalCode
  readonly cycle?: readonly CycleStep[]
  readonly value?: ValueBlock
  readonly demoted?: boolean
  readonly alternate?: boolean
  readonly also?: readonly number[]
  readonly noted?: Noted
}

export interface Ending {
  readonly call: number
  readonly outcome: Outcome
  readonly details?: Details | undefined
}

/**
 * Sends the completion of a call, with the lock's current grant. `isOver`: the lock no longer holds anything.
 */
export function complete(
  engine: Services,
  lock: HeldLock,
  ending: Ending,
  isOver: boolean = ending.outcome === 'unlocked',
): void {
  const { session, sessionLock, granted, range, token } = lock
  const { call, outcome, details } = ending
  const event: Draft<EngineEvent> = { kind: 'completion', call, lock: sessionLock, outcome }
  if (granted !== undefined && !isOver) {
    event.mode = granted
    if (range !== undefined) event.range = copyRange(range)
    if (token !== undefined) event.token = token
  }
  engine.event(session, details === undefined ? event : { ...event, ...details })
}

export interface Refusal {
  readonly call: number
  readonly reason: string
  readonly code?: RefusalCode
}

/** Rejects an invalid call, which changed nothing. */
export function refuse(engine: Services, lock: HeldLock, { call, ...details }: Refusal): void {
  complete(engine, lock, { call, outcome: 'refused', details })
}

export function endPending(
  engine: Services,
  lock: HeldLock,
  outcome: Outcome,
  details?: Details,
): void {
  const { pending, demoted } = lock
  if (pending === undefined) return
  lock.pending = undefined
  lock.demoted = false
  if (pending.call === undefined) return
  if (pending.isLost === true) {
    // Whatever the master has answered, the session learns of no grant, and its cancel has had no effect.
    complete(engine, lock, { call: pending.call, outcome: 'lost' }, true)
    endCancel(engine, lock, 'nothing-to-cancel', true)
    return
  }
  const allDetails = withNoted(engine, lock, pending, demoted ? { ...details, demoted } : details)
  complete(engine, lock, { call: pending.call, outcome, details: allDetails })
}

/**
 * For a session that can fail over: adds the state that its client needs for a reclaim and cannot derive from
 * the call and its grant. Most locks have none.
 */
function withNoted(
  engine: Services,
  lock: HeldLock,
  { flags }: Pending,
  details: Details | undefined,
): Details | undefined {
  const isAdoption = has(flags, flag.adopt)
  if ((lock.value === noValue && !isAdoption) || !engine.hasRoute(lock.session)) return details
  const { sequence, valid } = lock.value
  const params = isAdoption ? { owner: lock.owner, priority: lock.priority } : {}
  return { ...details, noted: defined<Noted>({ sequence, valid, ...params }) }
}

/**
 * A session's cancel may have been merged into one that a timeout started. The call then ends `timed-out`,
 * and the cancel `nothing-to-cancel`.
 */
export function endCancel(
  engine: Services,
  lock: HeldLock,
  outcome: Outcome,
  isOver = false,
): void {
  const { cancel } = lock
  if (cancel === undefined) return
  lock.cancel = undefined
  const { call, group } = cancel
  const ownOutcome = cancel.outcome === 'timed-out' ? 'nothing-to-cancel' : outcome
  if (call !== undefined) complete(engine, lock, { call, outcome: ownOutcome }, isOver)
  if (group !== undefined) countInGroup(engine, group, lock, outcome === 'cancelled')
}

/**
 * Completes a cancel whose target call has already ended. Does not wait for the master's reply, which could
 * otherwise be mistaken for the reply to the lock's next cancel.
 */
export function endCancelAsNoOp(engine: Services, lock: HeldLock): void {
  endCancel(engine, lock, 'nothing-to-cancel')
}

export function endUnlock(engine: Services, lock: HeldLock): void {
  const { unlock } = lock
  if (unlock === undefined) return
  lock.unlock = undefined
  setGranted(lock, undefined)
  lock.range = undefined
  lock.token = undefined
  const { call, joined, groups } = unlock
  if (call !== undefined) complete(engine, lock, { call, outcome: 'unlocked' })
  for (const joinedCall of joined) complete(engine, lock, { call: joinedCall, outcome: 'unlocked' })
  for (const group of groups) countInGroup(engine, group, lock, true)
}

/** A subtree call is done with one lock. `hadEffect`: the call unlocked or cancelled something. */
function countInGroup(engine: Services, group: Group, lock: HeldLock, hadEffect: boolean): void {
  group.locksLeft -= 1
  if (hadEffect) group.hadEffect = true
  if (hadEffect && lock !== group.lock) group.also.push(lock.sessionLock)
  endGroup(engine, group)
}

/** Ends a subtree call when it is done with all its locks. */
export function endGroup(
  engine: Services,
  { call, lock, kind, locksLeft, also, hadEffect }: Group,
): void {
  if (locksLeft > 0) return
  const details = { also }
  // With `below` the lock itself stays as it was.
  if (kind === 'unlock') complete(engine, lock, { call, outcome: 'unlocked', details }, false)
  else if (hadEffect) complete(engine, lock, { call, outcome: 'cancelled', details })
  else complete(engine, lock, { call, outcome: 'nothing-to-cancel' })
}

/** Ends all calls on a lock that no master has. */
export function endUnsent(engine: Services, lock: HeldLock): void {
  const isCancelled = lock.pending !== undefined && lock.unlock === undefined
  const outcome = lock.cancel?.outcome ?? 'cancelled'
  endPending(engine, lock, lock.unlock === undefined ? outcome : 'unlocked')
  endCancel(engine, lock, isCancelled ? 'cancelled' : 'nothing-to-cancel')
  endUnlock(engine, lock)
}
