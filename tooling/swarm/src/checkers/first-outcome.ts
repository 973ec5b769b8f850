import type { SessionCall } from '@holdfast/session'
import { DefaultMap } from '../base/default-map.ts'
import type { EventFact } from '../base/facts.ts'
import { type Checker, Violation } from './checker.ts'
import { createExemptions, type IsExempt } from './exemptions.ts'
import { KnownRoutes } from './known-routes.ts'

const NAME = 'first-outcome'

/**
 * A call has one outcome across session failovers. No node refuses a replayed conversion or unlock that was
 * already executed through the session's previous node, or through a link. No client replays calls whose original outcome the
 * new node cannot determine.
 */
export function createFirstOutcome(isExempt: IsExempt = createExemptions()): Checker {
  const routes = new KnownRoutes()
  /** Per session secret: the session's conversions and unlocks, and whether a node has executed each. */
  const changes = new DefaultMap<string, Map<number, boolean>>(() => new Map())
  const changesOf = (session: number): Map<number, boolean> | undefined => {
    const route = routes.partOf(session)
    return route && changes.of(route.secret)
  }
  /** The locks whose request a node has refused for its capacity, each as `session/lock`. */
  const overQuota = new Set<string>()
  return {
    name: NAME,
    onCall(fact) {
      routes.onCall(fact)
      const known = isChange(fact.call) ? changesOf(fact.session) : undefined
      if (known?.has(fact.call.call) === false) known.set(fact.call.call, false)
    },
    onEvent({ process, session, event }) {
      const who = `session ${session} of ${process.node}`
      assertNoOverlap(who, event)
      if (event.kind !== 'completion') return
      const known = changesOf(session)
      const { call, lock, outcome, reason = '' } = event
      if (event.code === 'quota') overQuota.add(`${session}/${lock}`)
      if (known?.has(call) !== true) return
      if (outcome === 'granted' || outcome === 'unlocked') known.set(call, true)
      const isContradicted = outcome === 'refused' && known.get(call) === true
      const facts = { reason, wasRequestOverQuota: overQuota.has(`${session}/${lock}`) }
      if (!isContradicted || isExempt('repeated-unlock-refused', facts)) return
      throw new Violation(NAME, `${who} refused call ${call}, which has had its effect: ${reason}`)
    },
  }
}

function assertNoOverlap(who: string, event: EventFact['event']): void {
  if (event.kind === 'closed' && event.detail?.includes('overlapped') === true)
    throw new Violation(NAME, `${who} has ended: ${event.detail}`)
}

function isChange(call: SessionCall): boolean {
  return call.kind === 'convert' || (call.kind === 'unlock' && call.orphan !== true)
}
