import { OWN_CANCEL } from '@holdfast/node/internal/rights'
import type { Incarnation } from '@holdfast/primitives'
import type { SessionCall, SessionEvent } from '@holdfast/session'
import type { LockMode, Outcome } from '@holdfast/session/internal'
import { DefaultMap } from '../base/default-map.ts'
import { type Checker, Violation } from './checker.ts'

const NAME = 'one-completion'

type Completion = Extract<SessionEvent, { readonly kind: 'completion' }>

interface SessionRecord {
  readonly open: Map<number, SessionCall>
  readonly done: Set<number>
  /** The result of the last request or conversion of each lock. */
  readonly endings: Map<number, Outcome>
  /** For each open cancel of a subtree: the locks whose call has ended as cancelled since. */
  readonly cancelledDuring: Map<number, Set<number>>
  /** Locks whose request or conversion is open. */
  readonly pending: Set<number>
  /** Locks that were unlocked. */
  readonly gone: Set<number>
  closed: boolean
}

/**
 * Each call has exactly one completion, and a closed session gets no more events. A cancel that reports success
 * did cancel its call. An unlock of a subtree did unlock it. `phases.ts` checks that no call stays open at the
 * end (`no-lost-waiter`).
 */
export function createOneCompletion(): Checker {
  const sessions = new DefaultMap<Incarnation, DefaultMap<number, SessionRecord>>(
    () =>
      new DefaultMap(() => ({
        open: new Map(),
        done: new Set(),
        endings: new Map(),
        cancelledDuring: new Map(),
        pending: new Set(),
        gone: new Set(),
        closed: false,
      })),
  )
  return {
    name: NAME,
    onCall({ process, session, call }) {
      // The cancels that a node makes for a lost right share one number, and no client gets their answers.
      if (call.call === OWN_CANCEL) return
      // The session failover layer uses one reserved id for all its own calls.
      if (call.kind === 'ping' || call.kind === 'close' || call.call === Number.MAX_SAFE_INTEGER)
        return
      const record = sessions.of(process.incarnation).of(session)
      record.open.set(call.call, call)
      if (call.kind === 'cancel' && call.subtree) record.cancelledDuring.set(call.call, new Set())
      // A call sent after the unlock of its lock may also complete after it.
      if (isAcquiring(call) && !isUnlocking(record, call.lock)) record.pending.add(call.lock)
    },
    onEvent({ process, session, event }) {
      const record = sessions.of(process.incarnation).of(session)
      const who = `session ${session} of ${process.node}`
      if (record.closed) throw new Violation(NAME, `${who} heard ${event.kind} after its end`)
      if (event.kind === 'closed') record.closed = true
      if (event.kind === 'completion' && event.call === OWN_CANCEL) return
      if (event.kind === 'completion') complete(record, event, who)
      else if (isAnswer(event) && event.call !== Number.MAX_SAFE_INTEGER)
        take(record, event.call, who)
    },
    onEnd: ({ process }) => void sessions.delete(process.incarnation),
  }
}

function isAnswer(event: SessionEvent): event is Extract<SessionEvent, { readonly call: number }> {
  return ['space', 'purged', 'report', 'refused'].includes(event.kind)
}

function isAcquiring(call: SessionCall): call is Extract<SessionCall, { readonly mode: LockMode }> {
  return call.kind === 'request' || call.kind === 'convert' || call.kind === 'adopt'
}

function isUnlocking({ open }: SessionRecord, lock: number): boolean {
  return [...open.values()].some(
    (call) => call.kind === 'unlock' && call.lock === lock && call.subtree !== 'below',
  )
}

/** Takes the open call that a completion belongs to. */
function take(record: SessionRecord, call: number, who: string): SessionCall {
  if (record.done.has(call)) throw new Violation(NAME, `call ${call} of ${who} was completed twice`)
  const made = record.open.get(call)
  if (made === undefined) {
    throw new Violation(NAME, `call ${call} of ${who} was completed but never made`)
  }
  record.open.delete(call)
  record.done.add(call)
  return made
}

function complete(record: SessionRecord, completion: Completion, who: string): void {
  const { call, lock, outcome, also = [] } = completion
  const made = take(record, call, who)
  const cancelled = record.cancelledDuring.get(call)
  record.cancelledDuring.delete(call)
  if (isAcquiring(made)) noteEnding(record, lock, outcome)
  if (outcome === 'granted' && record.gone.has(lock)) {
    throw new Violation(NAME, `${who} was granted lock ${lock} after it was unlocked`)
  }
  if (made.kind === 'unlock' && outcome === 'unlocked') {
    noteGone(record, made.subtree === 'below' ? also : [lock, ...also], who)
  } else if (made.kind === 'cancel' && outcome === 'cancelled') {
    // A subtree is cancelled in chunks, so a lock's next call may end before the cancel does.
    checkCancelled(record, cancelled ? also.filter((one) => !cancelled.has(one)) : [lock], who)
  }
}

function noteEnding(record: SessionRecord, lock: number, outcome: Outcome): void {
  record.endings.set(lock, outcome)
  record.pending.delete(lock)
  if (outcome === 'cancelled') for (const locks of record.cancelledDuring.values()) locks.add(lock)
}

function noteGone(record: SessionRecord, locks: readonly number[], who: string): void {
  for (const number of locks) {
    record.gone.add(number)
    if (!record.pending.has(number)) continue
    throw new Violation(NAME, `${who} heard that lock ${number} was unlocked, but not of its call`)
  }
}

function checkCancelled(record: SessionRecord, locks: readonly number[], who: string): void {
  for (const number of locks) {
    const ending = record.endings.get(number)
    if (ending === 'cancelled') continue
    throw new Violation(
      NAME,
      `${who} heard that lock ${number} was cancelled, but it was ${ending}`,
    )
  }
}
