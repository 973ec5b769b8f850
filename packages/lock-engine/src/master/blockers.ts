/** Which locks block a queued call, and which queued calls a lock blocks. */

import { chain, iterateBounded } from '@holdfast/primitives/internal'
import { flag, has } from '../model/flags.ts'
import { isCompatible } from '../model/lock-mode.ts'
import type { HypotheticalRequest } from '../model/messages.ts'
import { overlaps } from '../model/range.ts'
import { haveSameOwner } from './claims.ts'
import { isBlocking } from './grant-rules.ts'
import type { MasterCopy, Resource } from './resource.ts'

/** How many holders, and how many calls, a description of one lock looks at. Ranges have an index. */
export const lookMax = 2_000

/** The locks whose granted mode conflicts with the call, up to `most`. */
export function blockingHolders(copy: MasterCopy, most: number): ReadonlySet<MasterCopy> {
  const { resource, wanted } = copy
  const found = new Set<MasterCopy>()
  if (wanted === undefined) return found
  const isLast = (holder: MasterCopy): boolean =>
    isBlocking(holder, copy) && found.add(holder).size === most
  for (const holder of iterateBounded(resource.wholeHolders(), lookMax))
    if (isLast(holder)) return found
  resource.held.somePart(wanted.mode, wanted.range, isLast, copy.owner)
  return found
}

/** Small enough to always fit in one reply. */
const blockersMax = 16

/** The first locks that such a request would wait for: conflicting holders, and then queued calls. */
export function blockersOfRequest(
  resource: Resource,
  request: HypotheticalRequest,
): readonly MasterCopy[] {
  const { mode, range, owner, anyOrder } = request
  const found = new Set<MasterCopy>()
  const isLast = (copy: MasterCopy): boolean => found.add(copy).size === blockersMax
  for (const holder of resource.wholeHolders()) {
    if (isCompatible(holder.granted, mode) || haveSameOwner(holder, { owner })) continue
    if (overlaps(holder.range, range) && isLast(holder)) return [...found]
  }
  if (resource.held.somePart(mode, range, isLast, owner) || anyOrder === true) return [...found]
  for (const queue of [resource.converting, resource.waiting]) {
    for (const copy of queue) if (isLast(copy)) return [...found]
  }
  return [...found]
}

/** The calls ahead in the queues. The call waits for them whatever they want. */
export function* queuedBefore(copy: MasterCopy): Iterable<MasterCopy> {
  const { resource, wanted, granted } = copy
  if (wanted === undefined || has(wanted.flags, flag.anyOrder)) return
  const isConversion = granted !== undefined
  for (const other of resource.converting) {
    if (isConversion && other === copy) return
    yield other
  }
  for (const other of resource.waiting) {
    if (other === copy) return
    yield other
  }
}

/** The queued calls that a lock blocks, by its granted mode or by being ahead in the queue. Up to `most`. */
export function callsHeldUpBy(copy: MasterCopy, most: number): ReadonlySet<MasterCopy> {
  const { resource, granted, range, owner } = copy
  const found = new Set<MasterCopy>()
  const calls = granted ? chain<MasterCopy>(resource.converting, resource.waiting) : from(copy)
  let comesBefore = false
  for (const other of iterateBounded(calls, lookMax)) {
    if (other === copy) comesBefore = true
    else if (isBlocking(copy, other) || (comesBefore && keepsOrder(other))) found.add(other)
    if (found.size === most) return found
  }
  const isLast = (other: MasterCopy): boolean => other !== copy && found.add(other).size === most
  if (granted !== undefined) resource.wants.somePart(granted, range, isLast, owner)
  return found
}

function* from(first: MasterCopy): Iterable<MasterCopy> {
  for (let copy: MasterCopy | undefined = first; copy !== undefined; copy = copy.behind) yield copy
}

export function keepsOrder({ wanted }: MasterCopy): boolean {
  return wanted !== undefined && !has(wanted.flags, flag.anyOrder)
}
