/** The records that a lone lock would have in the other tables, after an ordinary request and its grant. */
import type { HeldLock, KnownTree } from '../holder/lock.ts'
import { newLock } from '../holder/new-lock.ts'
import { newCopy } from '../master/new-copy.ts'
import type { MasterCopy, Resource } from '../master/resource.ts'
import type { ClusterView } from '../services.ts'
import { defaultAttributes as attributes } from '../spaces/attributes.ts'
import { isAlone, isNotified, type LoneLock, modeOf, tokenOfLone } from './lone-lock.ts'

/** The request was granted at its first attempt. */
const ask = 1

/** `number` names the lock between nodes. */
export function heldLockOf(
  { view }: ClusterView,
  lone: LoneLock,
  resource: KnownTree,
  number: number,
): HeldLock {
  const { session, lock, name, common } = lone
  const call = {
    kind: 'request',
    call: 0,
    lock,
    resource: { space: common.space, name },
    mode: modeOf(lone),
    noQueue: false,
    useValue: false,
    notify: isNotified(lone),
    alone: isAlone(lone),
  } as const
  const { key } = resource
  const held = newLock({ call, session, number, key, resource, parent: undefined, attributes })
  resource.mastery = { master: view.self, takenOver: common.takenOver }
  held.sentTo = view.self
  held.sentFor = common.takenOver
  held.asked = true
  held.asks = ask
  held.pending = undefined
  held.granted = call.mode
  held.token = tokenOfLone(lone)
  return held
}

/** Puts the copy among the granted locks of the resource. */
export function masterCopyOf(
  { view }: ClusterView,
  lone: LoneLock,
  resource: Resource,
  lock: number,
): MasterCopy {
  const { session, lock: sessionLock, terms: flags, since } = lone
  const copy = newCopy(resource, view.self, { lock, ask, session, sessionLock, flags }, since)
  copy.queue = 'granted'
  copy.granted = modeOf(lone)
  copy.token = tokenOfLone(lone)
  resource.insert(copy)
  return copy
}
