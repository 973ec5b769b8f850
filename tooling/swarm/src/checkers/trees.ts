import type { Incarnation } from '@holdfast/primitives'
import type { SessionCall, SessionEvent } from '@holdfast/session'
import { DefaultMap } from '../base/default-map.ts'
import type { CopyFact } from '../base/facts.ts'
import { type Checker, Violation } from './checker.ts'

const NAME = 'trees'

type UnlockCall = Extract<SessionCall, { readonly kind: 'unlock' }>
type Completion = Extract<SessionEvent, { readonly kind: 'completion' }>

interface LockRecord {
  readonly parent: number | undefined
  granted: boolean
  /** True after a call that may end the lock. */
  leaving: boolean
  isRevoked?: true
}

interface OpenUnlock {
  readonly subtree: UnlockCall['subtree']
  /** The locks that the call ends unless it is refused. */
  readonly ending: readonly number[]
}

interface SessionRecord {
  readonly locks: Map<number, LockRecord>
  readonly unlocks: Map<number, OpenUnlock>
  /** A refused failover leaves the locks that a master has not accepted without a mode, so the tables omit them. */
  isRefused?: true
}

/**
 * No lock outlives its parent. Unlocking a lock that has children is refused. An unlock of a subtree lists
 * all its locks in `also`. The tables have no lock whose session lacks a lock on the parent resource.
 */
export function createTrees(): Checker {
  const sessions = new DefaultMap<Incarnation, DefaultMap<number, SessionRecord>>(
    () =>
      new DefaultMap(() => ({
        locks: new Map(),
        unlocks: new Map(),
      })),
  )
  return {
    name: NAME,
    onCall: ({ process, session, call }) =>
      noteCall(sessions.of(process.incarnation).of(session), call),
    onEvent({ process, session, event }) {
      const record = sessions.of(process.incarnation).of(session)
      if (event.kind === 'closed' && event.reason === 'refused') record.isRefused = true
      if (event.kind === 'completion')
        noteCompletion(record, event, `session ${session} of ${process.node}`)
    },
    onEnd: ({ process }) => void sessions.delete(process.incarnation),
    onTables({ tables }) {
      for (const { process, copies } of tables) {
        const own = sessions.of(process.incarnation)
        const copy = withoutParent(copies).find(({ session }) => !own.of(session).isRefused)
        if (copy === undefined) continue
        const { session, resource, above, lock } = copy
        throw new Violation(
          NAME,
          `${process.node} has lock ${lock} of session ${session} on ${resource} and none on ${above}`,
        )
      }
    },
  }
}

function withoutParent(copies: readonly CopyFact[]): readonly CopyFact[] {
  const known = new Set(copies.map(({ session, resource }) => `${session} ${resource}`))
  // An orphan's parent lock may already have been adopted.
  return copies.filter(
    ({ session, above, orphan, unlocking }) =>
      !orphan && !unlocking && above !== undefined && !known.has(`${session} ${above}`),
  )
}

function noteCompletion({ locks, unlocks }: SessionRecord, event: Completion, who: string): void {
  const { outcome, lock, call, also = [] } = event
  const record = locks.get(lock)
  const unlock = unlocks.get(call)
  if (outcome === 'granted' && record !== undefined) {
    record.granted = true
    checkGrant(locks, lock, who)
  }
  if (unlock === undefined) return
  unlocks.delete(call)
  if (outcome === 'unlocked') {
    const gone = unlock.subtree === 'below' ? [...also] : [lock, ...also]
    checkUnlocked(locks, gone, `${who} unlocked lock ${lock}`)
  } else if (record !== undefined && record.isRevoked !== true) {
    record.leaving = [...unlocks.values()].some(({ ending }) => ending.includes(lock))
  }
}

function descendantsOf(locks: ReadonlyMap<number, LockRecord>, number: number): number[] {
  const children = [...locks].filter(([, { parent }]) => parent === number).map(([child]) => child)
  return children.flatMap((child) => [child, ...descendantsOf(locks, child)])
}

function mark(locks: ReadonlyMap<number, LockRecord>, number: number): void {
  const record = locks.get(number)
  if (record !== undefined) record.leaving = true
}

function noteCall(record: SessionRecord, call: SessionCall): void {
  const { locks } = record
  if (call.kind === 'leave-space') {
    for (const lock of locks.values()) lock.leaving = true
  } else if (call.kind === 'give-up') {
    for (const lock of call.locks) markRevoked(locks.get(lock))
  } else if (call.kind === 'request' || call.kind === 'adopt') {
    locks.set(call.lock, { parent: call.parent, granted: false, leaving: false })
  } else if (call.kind === 'reclaim') {
    for (const { lock, parent } of call.entries)
      locks.set(lock, { parent, granted: true, leaving: false })
  } else if (call.kind === 'unlock') noteUnlock(record, call)
}

function markRevoked(record: LockRecord | undefined): void {
  if (record === undefined) return
  record.leaving = true
  record.isRevoked = true
}

function checkGrant(locks: ReadonlyMap<number, LockRecord>, lock: number, who: string): void {
  const record = locks.get(lock)
  if (record?.parent === undefined || record.leaving || locks.has(record.parent)) return
  throw new Violation(
    NAME,
    `${who} was granted lock ${lock} below lock ${record.parent}, which is gone`,
  )
}

function noteUnlock({ locks, unlocks }: SessionRecord, call: UnlockCall): void {
  const ending = call.subtree === undefined ? [] : descendantsOf(locks, call.lock)
  if (call.subtree !== 'below') ending.push(call.lock)
  unlocks.set(call.call, { subtree: call.subtree, ending })
  for (const number of ending) mark(locks, number)
}

/** After an unlock, no granted lock may have one of the unlocked locks as its parent. */
function checkUnlocked(locks: SessionRecord['locks'], gone: readonly number[], what: string): void {
  for (const number of gone) locks.delete(number)
  const left = [...locks].find(([, { parent, granted, leaving }]) => {
    return parent !== undefined && gone.includes(parent) && granted && !leaving
  })
  if (left !== undefined)
    throw new Violation(NAME, `${what} while its lock ${left[0]} was below it`)
}
