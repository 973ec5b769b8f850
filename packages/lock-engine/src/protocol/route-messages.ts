/**
 * The messages of session failover. A route is a session's attachment to one node, and `lock` is the new
 * holder's lock number. A reclaim and its replies are valid only in the view in which they were sent, so the
 * holder resends it in each view.
 *
 *     holder to any node          route, route-end
 *     holder to directory         reclaim
 *     directory to holder         reclaim-at; a directory node that is the master replies like a master
 *     holder to master            reclaim, with `takenOver`
 *     master to holder            reclaimed, gone, not-here
 *     holder to either            reclaim-batch, for plain locks; the reply is reclaim-verdicts
 */
import type { Epoch, NodeId } from '@holdfast/primitives'
import { isFlag, isListOf, isOpenUnion, isUint } from '@holdfast/primitives/internal'
import { counterMax } from '../model/fencing-tokens.ts'
import type { LockId } from '../model/lock-id.ts'
import type { LockMode } from '../model/lock-mode.ts'
import { isKey, type ResourceKey } from '../model/resource-key.ts'
import type { Route } from '../model/route.ts'
import { type Held, isHeld, isLockId, isMode } from './lock-messages.ts'
import { isClaimedLock, isRoute, type LockRecord } from './transfer.ts'

export interface Reclaim {
  readonly kind: 'reclaim'
  readonly record: LockRecord
  /** The number of the unanswered conversion. */
  readonly converts?: number
  /** As in `LedgerEntry`. */
  readonly wasOrphan?: boolean
  /** The epoch in which the receiver took over as master, according to the directory node. */
  readonly takenOver?: Epoch
  /** The master that the directory pointed to does not know the resource. */
  readonly isRefuted?: boolean
  /** The token counter from the reply that redirected this reclaim. */
  readonly counter?: number
}

/** The master has a copy of the lock, under the new route. */
export interface Reclaimed {
  readonly kind: 'reclaimed'
  readonly lock: number
  readonly takenOver: Epoch
  /** The queue position of the unanswered call. If absent, the holder resends the call. */
  readonly order?: number
  /** What the lock has in an open tree. */
  readonly held?: Held
  /** The orphan that the lock has adopted, until its former holder releases it. */
  readonly adopted?: LockId
}

export type ReclaimAnswer =
  | Reclaimed
  | {
      readonly kind: 'reclaim-at'
      readonly lock: number
      readonly master: NodeId
      readonly takenOver: Epoch
      readonly counter?: number
    }
  | { readonly kind: 'reclaim-not-here'; readonly lock: number; readonly counter?: number }
  /** No master has the lock, and none will restore it. */
  | { readonly kind: 'reclaim-gone'; readonly lock: number }

/** The most locks in a `reclaim-batch`. */
export const batchLocksMax = 256

/** Plain granted locks of one session. Each list has one item for each lock. */
export interface ReclaimBatch {
  readonly kind: 'reclaim-batch'
  /** The holder's number of the first lock. The others count on from it. */
  readonly lock: number
  readonly session: number
  readonly route: Route
  readonly keys: readonly ResourceKey[]
  readonly sessionLocks: readonly number[]
  readonly modes: readonly LockMode[]
}

/** The answers to one lock of a batch. */
export const verdict = {
  /** The lock needs an ordinary `reclaim`. */
  ordinary: 0,
  /** The master is lost, and the holder takes the name over in this view. */
  appointed: 1,
  /** The sender has given its compact lock the new route. The detail is its `takenOver`. */
  rebound: 2,
  /** The detail is the master. */
  elsewhere: 3,
} as const

export interface ReclaimVerdicts {
  readonly kind: 'reclaim-verdicts'
  /** As in the batch. */
  readonly lock: number
  readonly session: number
  readonly verdicts: readonly number[]
  readonly details: readonly number[]
  /** The sender's token counter (E3). */
  readonly counter: number
}

export type RouteMessage =
  /** Comes before the session's first request at the receiver. */
  | { readonly kind: 'route'; readonly session: number; readonly route: Route }
  /** `sweeps`: the sender has forgotten the locks of the route, so the masters free those that were not reclaimed. */
  | { readonly kind: 'route-end'; readonly session: number; readonly sweeps: boolean }
  /** The new master has all compact locks that the receiver has transferred in that view. */
  | { readonly kind: 'lone-taken'; readonly takenOver: Epoch }
  | Reclaim
  | ReclaimAnswer
  | ReclaimBatch
  | ReclaimVerdicts

const number = isUint()
const counter = isUint(counterMax)

const numbers = isListOf(number, batchLocksMax)

const isMessage = isOpenUnion<RouteMessage>({
  route: [{ session: number, route: isRoute }, {}],
  'route-end': [{ session: number, sweeps: isFlag }, {}],
  'lone-taken': [{ takenOver: number }, {}],
  reclaim: [
    { record: isClaimedLock },
    { converts: number, wasOrphan: isFlag, takenOver: number, isRefuted: isFlag, counter },
  ],
  reclaimed: [
    { lock: number, takenOver: number },
    { order: number, held: isHeld, adopted: isLockId },
  ],
  'reclaim-at': [{ lock: number, master: number, takenOver: number }, { counter }],
  'reclaim-not-here': [{ lock: number }, { counter }],
  'reclaim-batch': [
    {
      lock: number,
      session: number,
      route: isRoute,
      keys: isListOf(isKey, batchLocksMax),
      sessionLocks: numbers,
      modes: isListOf(isMode, batchLocksMax),
    },
    {},
  ],
  'reclaim-verdicts': [
    { lock: number, session: number, verdicts: numbers, details: numbers, counter },
    {},
  ],
  'reclaim-gone': [{ lock: number }, {}],
})

export function isRouteMessage(value: unknown): value is RouteMessage {
  return isMessage(value)
}
