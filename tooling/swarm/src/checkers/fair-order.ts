import type { Instant } from '@holdfast/primitives'
import { DefaultMap } from '../base/default-map.ts'
import type { Belief, GrantFact, RequestFact } from '../base/facts.ts'
import { type Checker, Violation } from './checker.ts'
import { conflict } from './conflict.ts'

const NAME = 'fair-order'

/** For this long after a view change, an observer cannot tell which request came first. */
const TROUBLE_LASTS_MS = 1_500
/** A request that leaves its client this much later also reaches the master later. */
const LATER_MS = 500

/**
 * In fault-free worlds, requests for new locks are granted in FIFO order. A request made clearly later than
 * one that still waits is not granted first. Otherwise a writer could starve. Requests with `anyOrder` are
 * excluded.
 *
 * The event that ends a wait may still be in flight when the next client receives its grant. So a violation
 * is reported only when the earlier request is eventually granted.
 */
export function createFairOrder(): Checker {
  const waiting = new DefaultMap<string, Map<Belief, RequestFact>>(() => new Map())
  const passedOver = new Map<Belief, string>()
  let troubleAt: Instant = 0
  /** Before the end of a recovery, requests wait at their own nodes and in no common queue. */
  let recoveredAt: Instant = 0

  const trouble = ({ at }: { readonly at: Instant }): void => {
    troubleAt = at
    passedOver.clear()
  }
  const forget = (belief: Belief): void => {
    waiting.get(belief.resource)?.delete(belief)
    passedOver.delete(belief)
  }
  return {
    name: NAME,
    onAsk(ask) {
      waiting.of(ask.belief.resource).set(ask.belief, ask)
    },
    onNoMore: forget,
    onGrant({ at, calledAt, before, belief }: GrantFact) {
      const violation = passedOver.get(belief)
      const kept = waiting.get(belief.resource)?.has(belief) === true
      forget(belief)
      if (violation !== undefined) throw new Violation(NAME, violation)
      if (before !== undefined || !kept || at - troubleAt < TROUBLE_LASTS_MS) return
      for (const other of waiting.get(belief.resource)?.values() ?? []) {
        // Compatible locks are granted together, and their clients may be notified in any order.
        const { mode, range } = other
        if (!conflict(belief, { mode, range, owner: other.belief.owner })) continue
        if (other.at < Math.max(troubleAt, recoveredAt) || calledAt - other.at < LATER_MS) continue
        const earlier = Math.round(calledAt - other.at)
        passedOver.set(
          other.belief,
          `${belief.client} was granted ${belief.resource} before ${other.belief.client}, who had asked ${earlier} ms earlier`,
        )
      }
    },
    onLoss: trouble,
    onOrphan: trouble,
    onInstalled(fact) {
      trouble(fact)
      recoveredAt = Number.POSITIVE_INFINITY
    },
    onSettled({ at }) {
      recoveredAt = Math.min(recoveredAt, at)
    },
    onEnd: trouble,
  }
}
