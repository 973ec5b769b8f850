/** Creates a master copy: a lock as its master stores it. */
import type { Instant, NodeId } from '@holdfast/primitives'
import { traits } from '../model/flags.ts'
import { priorityDefault } from '../model/limits.ts'
import type { RequestFields } from '../protocol/lock-messages.ts'
import type { MasterCopy, Resource } from './resource.ts'

/** The fields that requests and records of locks have in common. */
type LockFields = Pick<
  RequestFields,
  'lock' | 'ask' | 'session' | 'sessionLock' | 'owner' | 'label' | 'parent' | 'flags' | 'priority'
>

/** A lock that has nothing, wants nothing, and is in no queue. */
export function newCopy(
  resource: Resource,
  holder: NodeId,
  fields: LockFields,
  since: Instant,
): MasterCopy {
  const { lock, ask, session, sessionLock, owner, label, parent } = fields
  const { flags, priority = priorityDefault } = fields
  return {
    holder,
    lock,
    session,
    sessionLock,
    resource,
    owner,
    label,
    parent,
    serial: resource.tree.nextVersion(),
    traits: flags & traits,
    priority,
    attempt: ask,
    grantedAttempt: 0,
    grantedCall: 0,
    route: undefined,
    granted: undefined,
    range: undefined,
    token: undefined,
    notified: undefined,
    wanted: undefined,
    pending: undefined,
    queue: 'waiting',
    placed: false,
    since,
    version: 0,
    survival: undefined,
    before: undefined,
    behind: undefined,
  }
}
