/**
 * Authorizes a user's calls. Every call from a remote connection passes through here. `lost-rights.ts` has
 * the exceptions.
 */
import type { LockEngine } from '@holdfast/lock-engine'
import { type SessionCall, textOfName } from '@holdfast/session'
import type { User } from './user.ts'

/** Why a call is forbidden. */
export interface Forbidden {
  /** A human-readable message that names the user and the lockspace. */
  readonly reason: string
  readonly lockspace?: string
}

/** The user and the locks of the session that makes a call. */
export interface Caller {
  readonly user: User
  placeOf(lock: number): ReturnType<LockEngine['placeOf']>
}

type CallOf<Kind> = Extract<SessionCall, { readonly kind: Kind }>
type Rule<Call> = (caller: Caller, call: Call) => Forbidden | undefined

/**
 * Allows calls that affect only the caller's session or release something. A user who has lost access can
 * still unlock.
 */
const anybody = (): undefined => undefined

/** The compiler demands a rule for each kind of call. */
const rules: { readonly [Kind in SessionCall['kind']]: Rule<CallOf<Kind>> } = {
  // The engine refuses a parent in another lockspace.
  request: ({ user }, { resource }) => toLock(user, resource.space),
  adopt: ({ user }, { resource }) => toLock(user, resource.space),
  convert: toConvert,
  reserve: ({ user }, { space }) => toLock(user, space),
  unreserve: ({ user }, { space }) => toLock(user, space),
  'open-space': ({ user }, { space }) => toLock(user, space),
  purge: ({ user }, { space }) =>
    space === undefined ? toAdminister(user, 'purge all lockspaces') : toLock(user, space),
  // `redact.ts` removes from the report whatever the user may not read.
  query: ({ user }, { filter }) => filter?.resource && toRead(user, filter.resource.space),
  revoke: ({ user }) => toAdminister(user, 'revoke a session or a lock'),
  order: ({ user }) => toAdminister(user, 'run admin commands'),
  unlock: anybody,
  cancel: anybody,
  'leave-space': anybody,
  'give-up': anybody,
  introduce: anybody,
  ping: anybody,
  save: anybody,
  close: anybody,
  ticket: anybody,
  spare: anybody,
  reopen: anybody,
  link: anybody,
  // Only the program of the session knows its secret.
  attach: anybody,
  confirm: anybody,
  // A master that has taken a tree over cannot check that the session had the lock.
  reclaim: ({ user }, { entries }) =>
    entries.map(({ resource }) => toLock(user, resource.space)).find(Boolean),
  'reclaims-end': anybody,
  // Only the program of the earlier session knows its secret.
}

const ruleOfKind = new Map(Object.entries(rules)) as ReadonlyMap<string, Rule<SessionCall>>

/** Returns `undefined` when the user may make the call. */
export function authorize(caller: Caller, call: SessionCall): Forbidden | undefined {
  const rule = ruleOfKind.get(call.kind)
  if (rule !== undefined) return rule(caller, call)
  return { reason: `user ${caller.user.name} has no right to a call that this node does not know` }
}

/** The user may have lost the right since the request. */
function toConvert(caller: Caller, { lock }: CallOf<'convert'>): Forbidden | undefined {
  const lockInfo = caller.placeOf(lock)
  return lockInfo && toLock(caller.user, lockInfo.space)
}

export function toLock(user: User, space: string): Forbidden | undefined {
  return user.mayLock(space) ? undefined : lacking(user, 'lock in', space)
}

function toRead(user: User, space: string): Forbidden | undefined {
  return user.mayRead(space) ? undefined : lacking(user, 'read', space)
}

function lacking({ name }: User, right: string, space: string): Forbidden {
  const lockspace = textOfName(space)
  const reason = `user ${name} may not ${right} the lockspace ${lockspace}: ask an operator for that right`
  return { reason, lockspace }
}

function toAdminister({ name, isAdmin }: User, what: string): Forbidden | undefined {
  if (isAdmin) return undefined
  return { reason: `user ${name} may not ${what}: that needs the token of an administrator` }
}
