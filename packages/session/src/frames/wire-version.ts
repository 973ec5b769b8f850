/**
 * Each end of a connection learns the other's protocol version, and refuses one from before 0.4.0.
 *
 * Before `opened`, a node greets with a pong that answers no ping and names its version. The client names its own in its next ping or
 * query, and so before it has a lease. A node of 0.4.0 does not greet, but names its version in its first pong.
 */
import { olderPeer } from '@holdfast/primitives/internal'
import type { SessionCall, SessionEvent } from '../model/messages.ts'
import type { NodeStatus } from '../model/node-status.ts'
import { offerIn } from '../model/offer.ts'

/** The newest version of the session wire that this release speaks. */
export const VERSION = 8
/** That of 0.4.0. */
const VERSION_MIN = 7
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
  /** True from the call `ticket` until the other end's first ping or pong. */
  #isDue = false
  #isKnown = false
  #owesVersion = false
  #version = VERSION_MIN

  /** The node notes each call that it has read. */
  heardCall(call: SessionCall): void {
    if (call.kind === 'ping' || call.kind === 'query') this.#hear('client', call)
    if (call.kind !== 'ticket') return
    this.#isDue = true
    if (offerIn(call.ticket) === undefined) this.#refuse('client', 1)
  }

  /** The client notes each event that it has read. */
  heardEvent(event: SessionEvent): void {
    if (event.kind !== 'pong') return
    this.#owesVersion ||= event.version !== undefined
    this.#hear('node', event)
  }

  /** The call as the client sends it. */
  callFor(given: SessionCall): SessionCall {
    const call = this.#version < 8 ? callInVersion7(given) : given
    this.#isDue ||= call.kind === 'ticket'
    if (!this.#owesVersion || (call.kind !== 'ping' && call.kind !== 'query')) return call
    this.#owesVersion = false
    return { ...call, version: VERSION }
  }

  /** The events as the node sends them. */
  eventsFor(given: readonly SessionEvent[]): readonly SessionEvent[] {
    const events = this.#version < 8 ? given.map(inVersion7) : given
    if (this.#hasGreeted) return events
    const at = events.findIndex(({ kind }) => kind === 'opened')
    this.#hasGreeted = at >= 0
    return at < 0 ? events : events.toSpliced(at, 0, GREETING)
  }

  #hear(peer: Peer, { kind, version }: { readonly kind: string; readonly version?: number }): void {
    if (this.#isKnown || (version === undefined && (kind === 'query' || !this.#isDue))) return
    this.#isKnown = true
    this.#version = version ?? 1
    if ((version ?? 1) < VERSION_MIN) this.#refuse(peer, version ?? 1)
  }

  #refuse(peer: Peer, version: number): void {
    // Each release has added two versions.
    const release = `0.${Math.ceil(version / 2)}.0`
    this.refusal ??= olderPeer(`the ${peer}`, release)
  }
}

/** A client of 0.4.0 would end the connection at a field that it does not know. */
function inVersion7(event: SessionEvent): SessionEvent {
  if (event.kind === 'pong' && event.isRecovering !== undefined) {
    const { isRecovering: _, ...pong } = event
    return pong
  }
  if (event.kind === 'blocking') return { kind: 'blocking', lock: event.lock, mode: event.mode }
  if (event.kind !== 'report' || event.status === undefined) return event
  const { impaired: _, ...status } = event.status
  return { ...event, status: { ...status, members: status.members.map(countsInVersion7) } }
}

function countsInVersion7(member: NodeStatus['members'][number]): NodeStatus['members'][number] {
  if (member.counts === undefined) return member
  const { orphans: _, ...counts } = member.counts
  return { ...member, counts }
}

/** A node of 0.4.0 lists every lock, and takes a retired session for another program. */
function callInVersion7(call: SessionCall): SessionCall {
  if (call.kind === 'ping' && call.tasksOf !== undefined) {
    const { tasksOf: _, ...ping } = call
    return ping
  }
  if (call.kind !== 'query' || call.filter?.first === undefined) return call
  const { first: _, ...filter } = call.filter
  return { ...call, filter }
}

type Peer = 'client' | 'node'
