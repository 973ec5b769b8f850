import type { Instant } from '@holdfast/primitives'
import type { LockMode } from '@holdfast/session'
import type { CallFact, EventFact } from '../base/facts.ts'
import { Records } from '../base/records.ts'
import { type Checker, Violation } from './checker.ts'

const NAME = 'moved-locks'

/** What the node last told a session about one of its locks. */
interface Told {
  mode: LockMode | undefined
  at: Instant
  /** How many calls on the lock have no completion. */
  calls: number
}

interface Session {
  readonly locks: Records<number, Told>
  /** The sessions whose locks this one has asked for, by the calls that have no answer yet. */
  readonly formers: Map<number, { readonly former: Session; readonly askedAt: Instant }>
  /** When each `save` came. */
  readonly saves: Map<number, Instant>
  /** After a crash, only the locks that have not changed since this instant have their last mode. */
  savedAt?: Instant
}

/**
 * A lock that moves to another session has the mode that the former session last heard, and so has a backup. A
 * down-conversion ends before the master hears of it, so the master must not give out the mode before it.
 *
 * The checker judges only locks that had no call since the session asked for them.
 */
export function createMovedLocks(): Checker {
  const sessions = new Records<string, Session>(() => ({
    locks: new Records(() => ({ mode: undefined, at: 0, calls: 0 })),
    formers: new Map(),
    saves: new Map(),
  }))
  const byTicket = new Map<string, Session>()
  const sessionOf = ({ process, session }: CallFact | EventFact): Session =>
    sessions.of(`${process.incarnation}/${session}`)

  return {
    name: NAME,
    onCall(fact) {
      const { call, at } = fact
      const session = sessionOf(fact)
      if (call.kind === 'ticket' && call.ticket !== undefined) byTicket.set(call.ticket, session)
      if (call.kind === 'save') {
        session.saves.set(call.call, at)
        session.savedAt ??= 0
      }
      if ('lock' in call) session.locks.of(call.lock).calls += 1
      const former = call.kind === 'continue' ? byTicket.get(call.ticket) : undefined
      if (former !== undefined) session.formers.set(call.call, { former, askedAt: at })
    },
    onEvent(fact) {
      const { event, at } = fact
      const session = sessionOf(fact)
      if (event.kind === 'continued') session.formers.delete(event.call)
      if (event.kind === 'saved') session.savedAt = session.saves.get(event.call) ?? 0
      if (event.kind !== 'completion' && event.kind !== 'inherited') return
      const told = session.locks.of(event.lock)
      told.mode = event.mode
      told.at = at
      if (event.kind === 'completion') told.calls -= 1
      else judge(fact, event, certainModes(session, event.lock))
    },
  }
}

/** The mode of the lock in each former session that has it. Empty when one of them is not certain. */
function certainModes({ formers }: Session, lock: number): readonly LockMode[] {
  const modes: LockMode[] = []
  for (const { former, askedAt } of formers.values()) {
    const told = former.locks.get(lock)
    const sureBefore = Math.min(askedAt, former.savedAt ?? askedAt)
    if (told?.mode === undefined || told.calls > 0 || told.at >= sureBefore) return []
    modes.push(told.mode)
  }
  return modes
}

function judge(
  { process, session }: EventFact,
  { lock, mode }: { readonly lock: number; readonly mode: LockMode },
  modes: readonly LockMode[],
): void {
  if (modes.length === 0 || modes.includes(mode)) return
  const where = `session ${session} of ${process.node}`
  throw new Violation(NAME, `${where} got lock ${lock} in ${mode}, which was ${modes.join(' or ')}`)
}
