import { flag } from '../flags.ts'
import type { HeldLock } from '../holder/lock.ts'
import { internalSession } from '../holder/session-calls.ts'
import { priorityDefault } from '../limits.ts'
import type { MasterCopy } from '../master/resource.ts'
import { emptyValue } from '../value-block.ts'

const loneTraits = flag.notify | flag.alone

/** True for a granted lock that a lone lock can replace without losing anything. */
export function isLikeLone(held: HeldLock): boolean {
  const { session, granted, traits, priority, asked, demoted, value } = held
  const isAtRest = granted !== undefined && asked && !value.isUnconfirmed && !demoted
  const isPlain = (traits & ~loneTraits) === 0 && priority === priorityDefault
  return isAtRest && isPlain && session !== internalSession && !hasMore(held)
}

function hasMore(held: HeldLock): boolean {
  const { parent, below, owner, range, pending, cancel, unlock, survival, value } = held
  const others = [parent, below, owner, range, pending, cancel, unlock, survival, value.block]
  return others.some((each) => each !== undefined)
}

/** True when an open tree has only this granted lock, and nobody wrote a value there. */
export function isOnlyLock({ resource, queue, range }: MasterCopy): boolean {
  const { tree, size, unlocking, value } = resource
  const isOnly = size === 1 && unlocking === undefined && tree.resources.size === 1
  const isWhole = queue === 'granted' && range === undefined
  return isOnly && isWhole && tree.state === 'open' && value === emptyValue && !tree.byHash
}
