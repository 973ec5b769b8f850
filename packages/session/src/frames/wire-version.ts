/**
 * Protocol version negotiation. The node learns the client's version from its `ticket` call, and the client
 * learns the node's from the next pong. A client answers version 3 or higher in its next ping or query. Each
 * end closes the connection on an unknown field, so informational fields are stripped for an older peer.
 */
import type { SessionCall, SessionEvent } from '../model/messages.ts'
import { offerIn } from '../model/offer.ts'

const VERSION = 7

/** The version of the other end. The reader and the writer of one connection share this object. */
export class PeerVersion {
  /** True once the other end has named version 2. */
  isNew = false
  /** True while the next pong, ping or query has to name the version of this end. */
  #owesVersion = false
  /** The version that the other end has named, from 3 on. 4 adds access token rotation, 5 reservations, 6 tasks, `renews` and `isLoss`, and 7 the session timeout and `proven`. */
  #named = 0

  /** The highest version of the fixed forms that both ends are known to have. */
  get version(): 1 | 2 | 3 {
    if (!this.isNew) return 1
    return this.#named >= 3 ? 3 : 2
  }

  /** The node notes each call that it has read. */
  heardCall(call: SessionCall): void {
    if (namesVersion(call) && call.version !== undefined) this.#named = Math.max(3, call.version)
    const isOffer = call.kind === 'ticket' && offerIn(call.ticket) !== undefined
    if (!isOffer && call.kind !== 'attach') return
    this.isNew = true
    this.#owesVersion = true
  }

  /** The client notes each event that it has read. */
  heardEvent(event: SessionEvent): void {
    if (event.kind !== 'pong' || event.version === undefined) return
    this.isNew = true
    this.#named = event.version
    this.#owesVersion = this.#named >= 3
  }

  /** The call as the node can read it. An older node lists more locks than the filter asks for. */
  callFor(given: SessionCall): SessionCall {
    const told = this.#named >= 7 ? given : inVersion6(given)
    const call = this.#named >= 6 ? told : inVersion5(told)
    if (this.#owesVersion && namesVersion(call)) {
      this.#owesVersion = false
      return { ...call, version: VERSION }
    }
    // Without `renews`, the pong would pass for the lease of a session that the node has not renewed.
    // `timeoutMs` comes so early only in a failover within a cluster whose nodes all know it.
    if (call.kind === 'ping' && this.#named < 3 && (call.renews ?? call.timeoutMs) === undefined)
      return { kind: 'ping', call: call.call, sent: call.sent }
    if (this.isNew) return call
    if (call.kind === 'request' && call.label !== undefined) {
      const { label: _, ...known } = call
      return known
    }
    if (call.kind !== 'query' || call.filter === undefined) return call
    const { inTheWayOf: _way, contended: _contended, search: _search, ...filter } = call.filter
    return { ...call, filter }
  }

  /** The event as the node sends it. */
  eventFor(given: SessionEvent): SessionEvent {
    const told = this.#named >= 7 ? given : withoutAwaited(given)
    const listed = this.#named >= 6 ? told : withoutParties(told)
    const event = this.#named >= 4 ? listed : withoutTokenRotation(listed)
    if (event.kind === 'report' && event.reserves !== undefined && this.#named < 5) {
      const { reserves: _, ...known } = event
      return this.eventFor(known)
    }
    if (event.kind === 'report') return this.#named >= 3 ? event : withoutBranches(event)
    if (event.kind !== 'pong') return event
    if (this.#named < 3 && event.threat !== undefined) {
      const { threat: _, ...known } = event
      return this.eventFor(known)
    }
    if (!this.#owesVersion) return event
    this.#owesVersion = false
    return { ...event, version: VERSION }
  }
}

function namesVersion(call: SessionCall): call is Extract<SessionCall, { kind: 'ping' | 'query' }> {
  return call.kind === 'ping' || call.kind === 'query'
}

type Report = Extract<SessionEvent, { readonly kind: 'report' }>

function inVersion6(call: SessionCall): SessionCall {
  if (call.kind !== 'ping' || call.tasks === undefined) return call
  return { ...call, tasks: call.tasks.map(({ proven: _, ...known }) => known) }
}

function inVersion5(call: SessionCall): SessionCall {
  if (call.kind === 'close') return { kind: 'close', call: call.call }
  if (call.kind !== 'ping' || call.tasks === undefined) return call
  const { tasks: _, ...known } = call
  return known
}

function withoutAwaited(event: SessionEvent): SessionEvent {
  if (event.kind !== 'report' || event.status?.awaited === undefined) return event
  const { awaited: _, ...status } = event.status
  return { ...event, status }
}

function withoutParties(event: SessionEvent): SessionEvent {
  if (event.kind !== 'report' || event.locks === undefined) return event
  return {
    ...event,
    locks: event.locks.map(({ taskHolds: _, ofSession: __, handedOver: ___, ...known }) => known),
  }
}

function withoutTokenRotation(event: SessionEvent): SessionEvent {
  if (event.kind === 'pong' && event.wantsToken !== undefined) {
    const { wantsToken: _, ...known } = event
    return known
  }
  if (event.kind !== 'report' || event.sessions === undefined) return event
  return { ...event, sessions: event.sessions.map(({ isTokenRemoved: _, ...known }) => known) }
}

function withoutBranches({ directory: _, ...report }: Report): Report {
  if (report.sessions === undefined) return report
  return { ...report, sessions: report.sessions.map(({ branches: _, ...known }) => known) }
}
