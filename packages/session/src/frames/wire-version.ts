/**
 * Each end of a connection learns the other's protocol version, and refuses one from before 0.5.0.
 *
 * Before `opened`, a node greets with a pong that answers no ping and names its version. The client names its own in its next ping or
 * query, and so before it has a lease.
 */
import { olderPeer } from '@holdfast/primitives/internal'
import type { SessionCall, SessionEvent } from '../model/messages.ts'
import { offerIn } from '../model/offer.ts'

/** The newest version of the session wire that this release speaks. */
export const VERSION = 9
/** That of 0.5.0. */
const VERSION_MIN = 8
const GREETING: SessionEvent = {
  kind: 'pong',
  // No ping has this number.
  call: Number.MAX_SAFE_INTEGER - 2,
  sent: 0,
  authorityMs: 0,
  version: VERSION,
}

/** The version of the other end. The reader and the writer of one connection share this object. */
export class PeerVersion {
  /** Why this end must close the connection. */
  refusal: string | undefined
  #hasGreeted = false
  /** True once a client has sent `ticket`: its next ping must name its version. */
  #isDue = false
  #version: number | undefined
  #owesVersion = false

  /** The node notes each call that it has read. */
  heardCall(call: SessionCall): void {
    if (call.kind === 'ticket') {
      this.#isDue = true
      if (offerIn(call.ticket) === undefined) this.refusal ??= olderPeer('the client')
    }
    // Only a client of version 9 has these calls. It may not have named its version yet.
    if (call.kind === 'reopen' || call.kind === 'link') this.#hear('the client', 9)
    if (call.kind !== 'ping' && call.kind !== 'query') return
    if (call.version !== undefined || (call.kind === 'ping' && this.#isDue))
      this.#hear('the client', call.version)
  }

  /** The client notes each event that it has read. */
  heardEvent(event: SessionEvent): void {
    if (event.kind !== 'pong') return
    this.#owesVersion ||= event.version !== undefined
    this.#hear('the node', event.version)
  }

  /** The call as the client sends it. */
  callFor(call: SessionCall): SessionCall {
    if (!this.#owesVersion || (call.kind !== 'ping' && call.kind !== 'query')) return call
    this.#owesVersion = false
    return { ...call, version: VERSION }
  }

  /** The events as the node sends them. */
  eventsFor(given: readonly SessionEvent[]): readonly SessionEvent[] {
    const events = (this.#version ?? VERSION_MIN) < 9 ? given.flatMap(inVersion8) : given
    if (this.#hasGreeted) return events
    const at = events.findIndex(({ kind }) => kind === 'opened')
    this.#hasGreeted = at >= 0
    return at < 0 ? events : events.toSpliced(at, 0, GREETING)
  }

  #hear(peer: string, version = 1): void {
    this.#version ??= version
    if (this.#version < VERSION_MIN) this.refusal ??= olderPeer(peer)
  }
}

/** A client of 0.5.0 would end the connection at a field that it does not know. */
function inVersion8(event: SessionEvent): SessionEvent | readonly never[] {
  if (event.kind === 'route-lost' || event.kind === 'staying') return []
  if (event.kind !== 'pong' && event.kind !== 'report') return event
  const { epoch: _, linkTargets: __, ...known }: Record<string, unknown> = event
  return known as SessionEvent
}
