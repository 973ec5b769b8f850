/** The search for a node, for a new session, a branch, a standby connection or a failover: when to dial, and which node is fit. */
import type { Instant, Millis, NodeName } from '@holdfast/primitives'

/** A session or a connection at the node in question. */
interface Candidate {
  readonly opened: { readonly node: NodeName } | undefined
  readonly canGrant: boolean
  readonly trustedUntil: Instant
}

interface Need {
  readonly at?: NodeName | undefined
  readonly notAt?: NodeName | undefined
  /** What is left of the lease that the program would otherwise rely on. */
  readonly lease?: { readonly leftMs: Millis; readonly now: Instant }
}

export function isFit(candidate: Candidate, { at, notAt, lease }: Need = {}): boolean {
  const node = candidate.opened?.node
  if (node === notAt || node !== (at ?? node) || !candidate.canGrant) return false
  // The leases of two healthy nodes differ by a heartbeat and a ping at most, which is less than half.
  return !lease || candidate.trustedUntil - lease.now > Math.max(0, lease.leftMs) / 2
}

/** After the quick tries, the pause doubles with each failure: from twice `first`, up to `most`. */
export interface Backoff {
  readonly first: Millis
  readonly most: Millis
}

export class NodeSearch {
  /** Consecutive attempts that have found no fit node. */
  failures = 0
  isDialing = false
  dialAt: Instant = Number.NEGATIVE_INFINITY

  restart(at: Instant): void {
    this.failures = 0
    this.dialAt = at
  }

  /** True when the caller has to dial now. */
  takeDial(now: Instant): boolean {
    if (this.isDialing || now < this.dialAt) return false
    this.isDialing = true
    return true
  }

  onFailed(now: Instant, { first, most }: Backoff, quickTries: number): void {
    this.failures += 1
    const round = this.failures - quickTries
    this.dialAt = now + (round > 0 ? Math.min(most, first * 2 ** round) : 0)
  }

  deadline(): Instant | undefined {
    return this.isDialing ? undefined : this.dialAt
  }
}
