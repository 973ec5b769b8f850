import type { EventFact } from '../base/facts.ts'
import { type Checker, Violation } from './checker.ts'
import { isFromSearch } from './deadlocks.ts'
import type { KnownLock, KnownLocks } from './known-locks.ts'
import { areCompatible } from './lock-modes.ts'

const NAME = 'own-deadlocks'

/**
 * A call that the master denies at once for a deadlock has one of two reasons. A conversion has met another
 * open conversion on the same resource. Or a session waits for itself: for another of its locks on the
 * resource, where neither lock has an owner of its own.
 */
export function createOwnDeadlocks(locks: KnownLocks): Checker {
  /** For each resource, the conversions that were open a moment ago. */
  const conversions = new Map<string, Set<string>>()
  /**
   * An unlock with `orphan` completes at once, but the master evaluates the earlier calls first. These calls
   * were waiting for their own session at that time.
   */
  const waitedForItself = new WeakSet<object>()
  const noteWaitersBeside = (left: KnownLock | undefined): void => {
    for (const one of locks.all()) {
      const isBeside = one.session === left?.session && one.resource === left.resource
      if (isBeside && one.pending && waitsForItself(locks, one)) waitedForItself.add(one.pending)
    }
  }
  const check = ({ process, session, event }: EventFact): void => {
    if (event.kind !== 'completion' || event.outcome !== 'deadlock') return
    if (isFromSearch(event.reason)) return
    const lock = locks.get(process.incarnation, session, event.lock)
    if (lock === undefined || waitedForItself.has(lock.pending ?? lock)) return
    const others = conversions.get(lock.resource)
    const isOfConversions = [...(others ?? [])].some((key) => key !== lock.key)
    if (isOfConversions || waitsForItself(locks, lock)) return
    throw new Violation(
      NAME,
      `call ${event.call} of session ${session} of ${process.node} ended as a deadlock, and nothing of the kind was there: ${event.reason}`,
    )
  }
  return {
    name: NAME,
    onCall({ process, session, call }) {
      if (call.kind === 'unlock' && call.orphan === true) {
        noteWaitersBeside(locks.get(process.incarnation, session, call.lock))
      }
      if (call.kind !== 'convert') return
      const lock = locks.get(process.incarnation, session, call.lock)
      if (lock === undefined) return
      const known = conversions.get(lock.resource) ?? new Set()
      conversions.set(lock.resource, known.add(lock.key))
    },
    onEvent: check,
  }
}

function waitsForItself(locks: KnownLocks, waiter: KnownLock): boolean {
  if (waiter.owner !== undefined || waiter.alone) return false
  for (const other of locks.all()) {
    if (other === waiter || other.session !== waiter.session) continue
    if (other.resource !== waiter.resource || other.owner !== undefined || other.alone) continue
    if (other.mode !== undefined && !areCompatible(other.mode, 'EX')) return true
    if (other.pending !== undefined) return true
  }
  return false
}
