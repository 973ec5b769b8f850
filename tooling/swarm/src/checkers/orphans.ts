import type { Incarnation, Instant, NodeId } from '@holdfast/primitives'
import type { LockMode } from '@holdfast/session/internal'
import { DefaultMap } from '../base/default-map.ts'
import type { Belief, GrantFact, OrphanFact, PurgeScope } from '../base/facts.ts'
import { sameRange } from '../base/ranges.ts'
import { type Checker, Violation } from './checker.ts'
import { type Claim, conflict } from './conflict.ts'
import { createExemptions, type IsExempt } from './exemptions.ts'

const NAME = 'orphans'

/** The orphans on one resource. */
interface ResourceOrphans {
  /** Orphans that certainly exist: no client has since tried to purge or adopt them. */
  readonly certain: Map<Belief, Incarnation>
  /** The number of orphans that may also exist, in an unknown mode. */
  doubtful: number
  /** The former beliefs of doubtful orphans that no known adoption or purge can have taken. */
  readonly untouched: Set<Belief>
  /** True when an adoption was sent and its result never arrived. The master may still execute it. */
  contested: boolean
  /** The beliefs of the clients that adopted an orphan here, each with that orphan. */
  readonly adopted: Map<Belief, Claim>
}

/**
 * An orphan is adopted at most once. A client that adopts a lock gets one that a session has left, in the same
 * mode and with the same owner.
 *
 * The checker `compatible-grants` covers that an orphan blocks conflicting locks until it is adopted or purged.
 */
export function createOrphans(isExempt: IsExempt = createExemptions()): Checker {
  const resources = new DefaultMap<string, ResourceOrphans>(noOrphans)
  const purges = new Purges()
  return {
    name: NAME,
    onOrphan({ belief, former, certain, incarnation }: OrphanFact) {
      const left = resources.of(belief.resource)
      if (certain) left.certain.set(belief, incarnation)
      else left.doubtful += 1
      if (left.contested || purges.mayTake(belief.resource, incarnation)) markDoubtful(left, belief)
      // A session failover may take the lock to any node before it becomes an orphan.
      if (!certain && !purges.mayTake(belief.resource)) left.untouched.add(former)
    },
    onOrphanConfirmed: (fact) => confirm(resources.of(fact.belief.resource), fact),
    onGrant(fact) {
      const { client, mode, resource } = fact.belief
      if (!fact.adopted || mode === undefined || adopt(resources.of(resource), fact, mode)) return
      const sentence = `${client} adopted ${mode} on ${resource}, which nobody left, or somebody has adopted before`
      throw new Violation(NAME, sentence)
    },
    /**
     * When the adopter and the master are lost together, perhaps no node knows of the adoption. The node that
     * kept the orphan then still has it.
     */
    onLoss({ belief, mode }) {
      const left = resources.get(belief.resource)
      if (left?.adopted.delete(belief) !== true) return
      if (isExempt('orphan-may-return', { isAdopterLost: mode !== undefined })) left.doubtful += 1
    },
    /** A new master pairs a reclaimed lock with its orphan only if they conflict. Any other may be a second lock. */
    onReclaim(belief, mode) {
      const left = resources.get(belief.resource)
      const orphan = left?.adopted.get(belief)
      if (left === undefined || orphan === undefined) return
      const conflicts = conflict(orphan, { ...orphan, mode })
      if (!isExempt('orphan-beside-adopter', { conflicts })) return
      left.adopted.delete(belief)
      left.doubtful += 1
    },
    /**
     * The result of this adoption will never arrive. It may have taken any of the orphans, and may still take
     * one that is left later.
     */
    onAdopting(belief, step) {
      if (step !== 'unheard') return
      const left = resources.of(belief.resource)
      left.contested = true
      for (const orphan of [...left.certain.keys()]) markDoubtful(left, orphan)
      // If the adopted lock was persistent, it became an orphan itself.
      left.doubtful += 1
    },
    onPurging(scope, step) {
      if (step !== 'asked') {
        purges.over(scope)
        return
      }
      purges.asked(scope)
      for (const [resource, left] of resources) {
        if (purges.mayTake(resource)) left.untouched.clear()
        for (const [orphan, incarnation] of [...left.certain]) {
          if (purges.mayTake(resource, incarnation)) markDoubtful(left, orphan)
        }
      }
    },
    onInstalled({ members }) {
      for (const { incarnation, id } of members) purges.admitted(incarnation, id)
    },
    onEnd({ process }) {
      // A client may learn late of an adoption that the master executed earlier.
      for (const left of resources.values()) {
        for (const [orphan, incarnation] of [...left.certain]) {
          if (incarnation === process.incarnation) markDoubtful(left, orphan)
        }
      }
    },
  }
}

function noOrphans(): ResourceOrphans {
  return {
    certain: new Map(),
    doubtful: 0,
    untouched: new Set(),
    contested: false,
    adopted: new Map(),
  }
}

/** Makes a doubtful orphan certain, unless it may have gone before its client received the confirmation. */
function confirm(left: ResourceOrphans, { at, belief, former, incarnation }: OrphanFact): void {
  if (left.untouched.delete(former) && !left.contested && belief.trust.until > at) {
    left.doubtful -= 1
    left.certain.set(belief, incarnation)
  } else belief.mode = undefined
}

/** Returns false if there was no orphan to adopt. */
function adopt(left: ResourceOrphans, { at, belief }: GrantFact, mode: LockMode): boolean {
  left.adopted.set(belief, { mode, range: belief.range, owner: belief.owner })
  left.untouched.clear()
  markExpiredDoubtful(left, at)
  const alike = [...left.certain].filter(
    ([orphan]) =>
      orphan.mode === mode &&
      sameRange(orphan.range, belief.range) &&
      (belief.owner === undefined || belief.owner === orphan.owner),
  )
  const [first] = alike
  if (
    first !== undefined &&
    alike.every(([{ owner }, incarnation]) => incarnation === first[1] && owner === first[0].owner)
  ) {
    left.certain.delete(first[0])
    first[0].mode = undefined
    return true
  }
  // The completion does not tell which orphan was adopted. A purge of one node would drop some of them and not
  // others, and an orphan does not block its own owner.
  for (const [orphan] of alike) markDoubtful(left, orphan)
  if (left.doubtful === 0) return false
  left.doubtful -= 1
  return true
}

function markDoubtful(left: ResourceOrphans, belief: Belief): void {
  if (!left.certain.delete(belief)) return
  left.doubtful += 1
  belief.mode = undefined
}

/**
 * Marks as doubtful the orphans whose node's lease has expired: they are most likely gone, although the
 * process still runs.
 */
function markExpiredDoubtful(left: ResourceOrphans, at: Instant): void {
  for (const orphan of [...left.certain.keys()])
    if (orphan.trust.until <= at) markDoubtful(left, orphan)
}

/** Purges that may still be in progress. A purge whose result never arrives stays here. */
class Purges {
  readonly #scopes = new Set<PurgeScope>()
  readonly #ids = new Map<Incarnation, NodeId>()

  admitted(incarnation: Incarnation, id: NodeId): void {
    this.#ids.set(incarnation, id)
  }

  asked(scope: PurgeScope): void {
    this.#scopes.add(scope)
  }

  over(scope: PurgeScope): void {
    this.#scopes.delete(scope)
  }

  /**
   * Whether a purge may drop an orphan, even one that was left after the purge was requested. Without `left`:
   * on any node.
   */
  mayTake(resource: string, left: Incarnation = ''): boolean {
    for (const { space, resource: top = space, node } of this.#scopes) {
      const isBelow = top === undefined || `${resource}/`.startsWith(`${top}/`)
      const ofNode = node === undefined || (this.#ids.get(left) ?? node) === node
      if (isBelow && ofNode) return true
    }
    return false
  }
}
