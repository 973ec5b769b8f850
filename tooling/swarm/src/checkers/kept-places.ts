import type { LedgerPlace } from '@holdfast/lock-engine/internal'
import type { SessionCall } from '@holdfast/session'
import { DefaultMap } from '../base/default-map.ts'
import { type Checker, Violation } from './checker.ts'
import { createExemptions, type IsExempt } from './exemptions.ts'
import { KnownRoutes } from './known-routes.ts'

const NAME = 'kept-places'

/** A request, keyed by its lock id. */
interface Request {
  readonly call: number
  /** The number of deadlock victims before the request was first sent. */
  readonly denials: number
  /**
   * True when the request may have ended without the client's knowledge, so that a failover queues it anew.
   */
  mayHaveEnded: boolean
  /** The queue position that the client sent in a reclaim, and the node-side session that received it. */
  named?: { readonly session: number; readonly place: number }
}

/**
 * A waiting request keeps the queue position reported to its client, across session failovers and the death
 * of its master. So does one that was first sent over a link.
 */
export function createKeptPlaces(isExempt: IsExempt = createExemptions()): Checker {
  const routes = new KnownRoutes()
  const bySecret = new DefaultMap<string, Map<number, Request>>(() => new Map())
  let denials = 0
  const take = (requests: Map<number, Request>, session: number, call: SessionCall): void => {
    if (call.kind === 'request' && !requests.has(call.lock)) {
      const mayHaveEnded = (call.timeoutMs ?? call.parent) !== undefined
      requests.set(call.lock, { call: call.call, denials, mayHaveEnded })
    }
    for (const lock of endedBy(call, requests.keys())) {
      const request = requests.get(lock)
      if (request !== undefined) request.mayHaveEnded = true
    }
    if (call.kind === 'reclaim') recordPositions(requests, session, call.places)
  }
  return {
    name: NAME,
    onDenial() {
      denials += 1
    },
    onCall(fact) {
      routes.onCall(fact)
      const secret = routes.partOf(fact.session)?.secret
      if (secret !== undefined) take(bySecret.of(secret), fact.session, fact.call)
    },
    onEvent({ process, session, event }) {
      if (event.kind !== 'queued' || event.place === undefined) return
      const request = bySecret.get(routes.partOf(session)?.secret ?? '')?.get(event.lock)
      if (request?.call !== event.call || request.named?.session !== session) return
      if (event.place === request.named.place) return
      const deadlocksSince = denials - request.denials
      if (isExempt('request-ended-unheard', { ...request, deadlocksSince })) return
      throw new Violation(
        NAME,
        `request ${event.call} of session ${session} lost its place in the failover to ${process.node}`,
      )
    },
  }
}

function recordPositions(
  requests: ReadonlyMap<number, Request>,
  session: number,
  places: readonly LedgerPlace[],
): void {
  for (const { call, lock, place } of places) {
    const request = requests.get(lock)
    if (request?.call === call) request.named = { session, place }
  }
}

function endedBy(call: SessionCall, all: Iterable<number>): Iterable<number> {
  if (call.kind === 'cancel' || call.kind === 'unlock') return [call.lock]
  return call.kind === 'leave-space' ? all : []
}
