/** Which locks block a queued call, and which queued calls a lock blocks. */
import { flag, has } from '../model/flags.ts'
import { isBlocking } from './grant-test.ts'
import type { MasterCopy } from './resource.ts'

/** The locks whose granted mode conflicts with the call. */
export function blockingHolders(copy: MasterCopy): ReadonlySet<MasterCopy> {
  const { resource, wanted } = copy
  const found = new Set<MasterCopy>()
  if (wanted === undefined) return found
  const visit = (holder: MasterCopy): boolean => {
    if (isBlocking(holder, copy)) found.add(holder)
    return false
  }
  for (const holder of resource.wholeHolders()) visit(holder)
  resource.held.somePart(wanted.mode, wanted.range, visit)
  return found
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

/** The queued calls that a lock blocks, by its granted mode or by its place ahead of them. */
export function* callsHeldUpBy(copy: MasterCopy): Iterable<MasterCopy> {
  const { converting, waiting } = copy.resource
  let comesBefore = false
  for (const queue of [converting, waiting]) {
    for (const other of queue) {
      if (other === copy) comesBefore = true
      else if (isBlocking(copy, other) || (comesBefore && keepsOrder(other))) yield other
    }
  }
}

export function keepsOrder({ wanted }: MasterCopy): boolean {
  return wanted !== undefined && !has(wanted.flags, flag.anyOrder)
}
