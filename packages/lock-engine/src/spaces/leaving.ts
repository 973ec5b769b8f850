import type { Job } from '../long-work.ts'
import type { SpacesPort } from './port.ts'
import type { LeaveCall } from './space.ts'

/** Discards the locks of a session that leaves a lockspace. Returns why it cannot leave, in words, or `undefined`. */
export function* discardLocks(
  port: SpacesPort,
  session: number,
  { space, force }: LeaveCall,
): Job<string | undefined> {
  const byLevel: number[][] = []
  const pending: number[] = []
  const isUsed = (lock: number): boolean => (port.modeOf(session, lock) ?? 'NL') !== 'NL'
  let [all, used] = [0, 0]
  for (const found of port.locksOf(session, space)) {
    yield
    if (found === undefined) continue
    const locks = byLevel[found.level] ?? []
    byLevel[found.level] = locks
    locks.push(found.lock)
    all += 1
    if (found.isPending === true) pending.push(found.lock)
    else if (isUsed(found.lock)) used += 1
  }
  // A pending call may be granted at any time. So these locks are judged and doomed in one step.
  const unused = pending.filter((lock) => !isUsed(lock))
  const fault = leaveFault(force, all, used + pending.length - unused.length)
  if (fault !== undefined) return fault
  for (const lock of unused) port.doom(session, lock)
  // Children go before their parents.
  for (const locks of byLevel.toReversed()) yield* discard(port, session, locks)
  return undefined
}

function* discard(port: SpacesPort, session: number, locks: readonly number[] = []): Job {
  for (const lock of locks) {
    port.discard(session, lock, () => port.event(session, { kind: 'lost', lock }))
    yield
  }
}

function leaveFault(force: LeaveCall['force'], all: number, used: number): string | undefined {
  switch (force) {
    case 'unused':
      return all === 0 ? undefined : `the session has ${count(all)} in this lockspace`
    case 'idle':
      return used === 0
        ? undefined
        : `the session has ${count(used)} in this lockspace that ${used === 1 ? 'is' : 'are'} granted in more than NL`
    case 'discard':
      return undefined
    default:
      return `${force} is no way to leave a lockspace: there are unused, idle and discard`
  }
}

function count(locks: number): string {
  return locks === 1 ? '1 lock' : `${locks} locks`
}
