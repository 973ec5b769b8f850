import { DefaultMap } from '../base/default-map.ts'
import type { Belief, KeptFact, OrphanFact } from '../base/facts.ts'
import { type Checker, Violation } from './checker.ts'
import { claimText, conflict } from './conflict.ts'

const NAME = 'compatible-grants'

/**
 * Mutual exclusion: two clients never believe at the same instant that they hold conflicting locks on one
 * resource. Two locks conflict when their modes conflict, their ranges overlap, and their owners differ.
 *
 * A belief begins when the client reads `granted`. It ends when the client sends an unlock or a conversion to
 * a weaker mode, or reads that the lock is lost. It counts until its session lease expires.
 *
 * Beliefs grow only at a grant, in a session failover, or when a call that had given something up fails, so
 * locks are compared only then. An orphan's belief ends with the lease of the process that keeps the orphan.
 */
export function createCompatibleGrants(): Checker {
  const beliefs = new DefaultMap<string, Set<Belief>>(() => new Set())
  const orphans = new WeakSet<Belief>()

  const compare = ({ at, belief }: KeptFact): void => {
    const others = beliefs.of(belief.resource)
    for (const other of others) {
      const isLeaseValid = other.trust.until > at
      if (other.mode === undefined || (!isLeaseValid && orphans.has(other))) others.delete(other)
      else if (isLeaseValid && other !== belief && conflict(belief, other)) {
        throw new Violation(
          NAME,
          `${describe(belief)} was granted while ${describe(other)} was still believed in`,
        )
      }
    }
    others.add(belief)
  }
  const onOrphan = (fact: OrphanFact): void => {
    const { at, belief, certain } = fact
    orphans.add(belief)
    if (!certain) return
    // A stalled client may report its orphan after the node that would keep it has died.
    if (belief.trust.until > at) compare(fact)
    else beliefs.of(belief.resource).add(belief)
  }
  return {
    name: NAME,
    onGrant: compare,
    onKept: compare,
    onFailover: compare,
    onOrphan,
    onOrphanConfirmed: onOrphan,
  }
}

function describe(belief: Belief): string {
  return `${claimText(belief)} on ${belief.resource} of ${belief.client} (lock ${belief.lock})`
}
