import type { Incarnation } from '@holdfast/primitives'
import type { AuthorityFact } from '../base/facts.ts'
import { type Checker, Violation } from './checker.ts'

const NAME = 'one-power'

/**
 * No split brain: at no instant may two processes take over in different epochs. While one process may take
 * over in an epoch, only members of that view may continue to act. A violation would be a view that becomes
 * active while a partitioned, evicted node still has a valid lease.
 *
 * A process's authority changes only in one of its turns or when its lease expires. The fact of its last turn
 * has both instants. So a comparison at each turn covers every instant, even for paused processes.
 */
export function createOnePower(): Checker {
  const authorities = new Map<Incarnation, AuthorityFact>()

  const onPower = (fact: AuthorityFact): void => {
    const isKnown = addsNothing(fact, authorities.get(fact.process.incarnation))
    for (const other of isKnown ? [] : authorities.values()) {
      if (other.mayContinueUntil <= fact.at) {
        authorities.delete(other.process.incarnation)
      } else if (other.process.incarnation !== fact.process.incarnation) {
        compare(fact, other)
        compare(other, fact)
      }
    }
    authorities.delete(fact.process.incarnation)
    if (fact.mayContinueUntil > fact.at) authorities.set(fact.process.incarnation, fact)
  }
  return {
    name: NAME,
    onPower,
    onEnd: ({ process }) => void authorities.delete(process.incarnation),
  }
}

/** True when the process already had this authority, without a gap. All others have been compared with it then. */
function addsNothing(fact: AuthorityFact, last: AuthorityFact | undefined): boolean {
  if (last?.epoch !== fact.epoch || last.members !== fact.members) return false
  const gainsTakeover = fact.mayTakeOverUntil > fact.at && last.mayTakeOverUntil <= fact.at
  return last.mayContinueUntil > fact.at && !gainsTakeover
}

/** @param one The process that may take over. */
function compare(one: AuthorityFact, other: AuthorityFact): void {
  const at = Math.max(one.at, other.at)
  if (one.mayTakeOverUntil <= at) return
  if (other.mayTakeOverUntil > at && other.epoch !== one.epoch) {
    throw new Violation(
      NAME,
      `${one.process.node} may take over in epoch ${one.epoch} while ${other.process.node} may in epoch ${other.epoch}`,
    )
  }
  if (other.mayContinueUntil <= at) return
  const { incarnation } = other.process
  if (other.epoch > one.epoch) return
  if (!one.members.some((member) => member.incarnation === incarnation)) {
    throw new Violation(
      NAME,
      `${other.process.node} may continue in epoch ${other.epoch} while ${one.process.node} may take over in epoch ${one.epoch}, which is without it`,
    )
  }
}
