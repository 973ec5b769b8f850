/** Fits a node's limits to its process, so that room stays for failovers and administrators. */
import { defined } from '@holdfast/primitives/internal'
import { admissionLimits } from '@holdfast/transport-ws'
import { GATEWAY_LIMITS } from '../gateway/gateway.ts'
import { backlogForHeap, locksForHeap } from '../host/memory.ts'
import { NODE_LIMITS } from '../machine/model/options.ts'
import type { NodeOptions } from '../options/options.ts'

/** The part of all connections that new sessions get. The rest holds half of another full node's. */
const NEW_SHARE = 0.6

type Limits = NonNullable<NodeOptions['limits']> &
  Readonly<Record<'sessionsMax' | 'channelsMax' | 'locksInMemory' | 'backlogBytes', number>>

/** In the result `sessionsMax` refuses new clients, and `channelsMax` refuses all. */
export function hostLimits({ limits = {}, transport }: NodeOptions): Limits {
  const given = { ...NODE_LIMITS, ...GATEWAY_LIMITS, ...defined(limits) }
  const wanted = Math.min(given.sessionsMax, given.channelsMax)
  // Another transport may take more clients than the default one.
  const channelsMax = Math.max(admissionLimits().clientsMax, transport ? 2 * wanted : 0)
  const sessionsMax = Math.min(wanted, Math.floor(channelsMax * NEW_SHARE))
  return {
    ...limits,
    sessionsMax,
    channelsMax,
    locksInMemory: locksForHeap(),
    backlogBytes: backlogForHeap(),
  }
}
