/** Debounces connection failures and suspicions into `peer-gone` and `peer-back` events. */
import type { PeerFact } from '@holdfast/driver/internal'
import type { MembershipFact } from '@holdfast/membership/internal'
import type { Instant, Millis, NodeName } from '@holdfast/primitives'

export type PeerReachabilityEvent =
  | { readonly kind: 'peer-gone'; readonly node: NodeName; readonly reason: string }
  | { readonly kind: 'peer-back'; readonly node: NodeName; readonly awayMs: Millis }

const PEERS_MAX = 1_024
/**
 * How long a peer may be unreachable before that is reported. Nodes that start together miss each other for a
 * moment.
 */
const GRACE_MS: Millis = 1_000

interface Absence {
  readonly since: Instant
  isReported: boolean
}

/**
 * Turns all failed attempts to reach a peer into one report, and its return into another. The end of a
 * connection alone is not reported, because the next one may be open a moment later.
 */
export class PeerWatch {
  readonly #absent = new Map<NodeName, Absence>()
  /** The members of the installed view; `undefined` before the first view. */
  #members: readonly NodeName[] | undefined
  readonly #notify: (event: PeerReachabilityEvent) => void
  readonly #now: () => Instant

  constructor(notify: (event: PeerReachabilityEvent) => void, now: () => Instant) {
    this.#notify = notify
    this.#now = now
  }

  /**
   * Sets the members. The absence of any other node is not reported, because it has left or its eviction is
   * known.
   */
  onMembers(nodes: readonly NodeName[]): void {
    this.#members = nodes
  }

  onFact(fact: PeerFact | MembershipFact): void {
    if (fact.kind === 'dial-failed' && this.#members?.includes(fact.node) !== false) {
      this.#onFailure(fact.node, fact.reason, GRACE_MS)
    }
    // Ignore suspicions before the first view: a restarted node suspects all members of its last view,
    // including its own previous incarnation.
    if (fact.kind === 'suspect' && this.#members !== undefined) {
      const reason = `it has been silent for ${Math.round(fact.silentMs)} ms`
      this.#onFailure(fact.node, reason, 0)
    }
    if (fact.kind === 'channel-opened' || fact.kind === 'reachable') this.#onBack(fact.node)
  }

  #onFailure(node: NodeName, reason: string, graceMs: Millis): void {
    const now = this.#now()
    const absence = this.#absent.get(node) ?? { since: now, isReported: false }
    if (this.#absent.size >= PEERS_MAX) this.#absent.clear()
    this.#absent.set(node, absence)
    if (absence.isReported || now - absence.since < graceMs) return
    absence.isReported = true
    this.#notify({ kind: 'peer-gone', node, reason })
  }

  #onBack(node: NodeName): void {
    const absence = this.#absent.get(node)
    this.#absent.delete(node)
    if (absence?.isReported !== true) return
    const awayMs = Math.round(this.#now() - absence.since)
    this.#notify({ kind: 'peer-back', node, awayMs })
  }
}
