/** Finds the peers that a node on a store needs and cannot connect to, and names the option that helps. */
import type { Membership } from '@holdfast/membership'
import type { Instant, Millis, NodeName } from '@holdfast/primitives'
import type { Trouble } from '@holdfast/session/internal'

const PEERS_MAX = 1_024
const REASON_LENGTH_MAX = 300
/** Dials also fail for a moment when a peer has left or died. */
const LASTING_MS: Millis = 4_000
/** A peer that got no message for this long is no longer needed. */
const STALE_MS: Millis = 5_000
const LOOPBACK_URL = /^\w+:\/\/(127(\.\d+){3}|localhost|\[::1\])([:/]|$)/i

/** An unbroken series of failed dials. */
interface Failure {
  readonly node: NodeName
  readonly since: Instant
  address: string
  reason: string
  neededAt: Instant
}

export interface Unreachable extends Trouble {
  readonly node: NodeName
  readonly address: string
}

export class UnreachablePeers {
  readonly #failures = new Map<NodeName, Failure>()
  #reported: NodeName | undefined

  onDialFailed(node: NodeName, reason: string, now: Instant): void {
    if (this.#failures.size >= PEERS_MAX) this.#failures.clear()
    const known = this.#failures.get(node) ?? { node, address: '', since: now, neededAt: now }
    this.#failures.set(node, { ...known, reason: reason.slice(0, REASON_LENGTH_MAX) })
  }

  onSend({ node, address }: Pick<Failure, 'node' | 'address'>, now: Instant): void {
    const failure = this.#failures.get(node)
    if (failure === undefined) return
    if (now - failure.neededAt >= STALE_MS) this.forget(node)
    else Object.assign(failure, { address, neededAt: now })
  }

  forget(node: NodeName): void {
    this.#failures.delete(node)
    if (this.#reported === node) this.#reported = undefined
  }

  /** For a node that grants nothing: the peer that it has needed in vain for longest, if that is the cause. */
  diagnose(membership: Membership, now: Instant): Unreachable | undefined {
    const { view, timing } = membership
    // A node with a view has reached some members. They get the time to evict a dead one.
    const lastingMs = Math.max(LASTING_MS, view ? timing.suspectMs + timing.promiseMs : 0)
    const failure = [...this.#failures.values()].find(
      ({ node, since, neededAt }) =>
        neededAt - since >= lastingMs &&
        now - neededAt < STALE_MS &&
        view?.members.some((member) => member.node === node) !== false,
    )
    if (failure === undefined) return undefined
    const { self, store, seat } = membership.status(now)
    if (store === undefined || seat === 'leaving') return undefined
    // Members that do not write to the store have probably died, and that wait has its own report.
    if (store.failure !== undefined || store.wait !== undefined) return undefined
    const { node, address, reason } = failure
    const why = `${self.node} cannot reach ${node} at ${address} (${reason.replace(`${address}: `, '')})`
    return { node, address, why, help: helpFor(self, failure) }
  }

  /** Like `diagnose`, but returns each finding once. */
  takeNew(membership: Membership, now: Instant): Unreachable | undefined {
    const found = this.diagnose(membership, now)
    if (found === undefined || found.node === this.#reported) return undefined
    this.#reported = found.node
    return found
  }
}

function helpFor(self: Pick<Failure, 'node' | 'address'>, peer: Failure): string {
  const local = [peer, self].filter(({ address }) => LOOPBACK_URL.test(address))
  if (local.length === 0) {
    return `let the firewall or network policy pass TCP to ${peer.address}; --port (listen.port) sets a node's port, and --host (listen.host) or --advertise (advertise) its address`
  }
  const names = local.map(({ node }) => node).join(' and ')
  return `start ${names} with --host (listen.host) set to an address that all nodes can reach; without it, a node stays on loopback when its store, proxy or tunnel is on localhost`
}
