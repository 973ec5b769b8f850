import { createAuthority } from './authority.ts'
import { createBlockingNotices } from './blocking-notices.ts'
import { createBounded } from './bounded.ts'
import type { Checker } from './checker.ts'
import { createCompatibleGrants } from './compatible-grants.ts'
import { createDeadlocks } from './deadlocks.ts'
import type { IsExempt } from './exemptions.ts'
import { createFairOrder } from './fair-order.ts'
import { createFirstOutcome } from './first-outcome.ts'
import { createKeptPlaces } from './kept-places.ts'
import type { KnownLocks } from './known-locks.ts'
import { createLinkSteps } from './link-steps.ts'
import { createLockspaces } from './lockspaces.ts'
import { createNoActAfterEviction } from './no-act-after-eviction.ts'
import { createOneCompletion } from './one-completion.ts'
import { createOnePower } from './one-power.ts'
import { createOneViewPerEpoch } from './one-view-per-epoch.ts'
import { createOrphans } from './orphans.ts'
import { createOwnDeadlocks } from './own-deadlocks.ts'
import { createRouteSteps } from './route-steps.ts'
import { createServiceExclusion } from './service-exclusion.ts'
import { createTimeLimits } from './time-limits.ts'
import { createTokensRise } from './tokens-rise.ts'
import { createTrees } from './trees.ts'
import { createTrustedLocks } from './trusted-locks.ts'
import { createValueBlock } from './value-block.ts'
import { createViewsRise } from './views-rise.ts'

/**
 * Creates one new checker of each kind, in the order in which they receive a fact. The order of grants is
 * checked only in fault-free (`calm`) worlds. Elsewhere packets are lost or late, so an observer cannot tell
 * when a request reached its master.
 */
export function createCheckers(
  world: { readonly calm: boolean; readonly nodes: readonly { readonly clockRate: number }[] },
  locks: KnownLocks,
  { isExempt }: { readonly isExempt: IsExempt },
): readonly Checker[] {
  const faultFreeOnly = world.calm ? [createFairOrder()] : []
  return [
    ...faultFreeOnly,
    createOneViewPerEpoch(),
    createViewsRise(),
    createOnePower(),
    createNoActAfterEviction(isExempt),
    createOrphans(isExempt),

    createCompatibleGrants(),
    createServiceExclusion(),
    createTrustedLocks(),
    createRouteSteps(),
    createLinkSteps(),
    createKeptPlaces(isExempt),
    createTokensRise(),
    createValueBlock(isExempt),
    createOneCompletion(),
    createFirstOutcome(isExempt),
    createTrees(),

    createDeadlocks(world),
    createOwnDeadlocks(locks),
    createTimeLimits({ rho: Math.max(...world.nodes.map(({ clockRate }) => clockRate)) - 1 }),
    createBlockingNotices(),
    createLockspaces(),
    createAuthority(),
    createBounded(),
  ]
}
