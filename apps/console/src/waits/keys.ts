/** The keys and names of sessions and resources. */
import type { LockReport, ResourceAddress, ResourceName, SessionReport } from '@holdfast/client'

/** The session's name at its current node, as queries take it: `n1/3`. */
export function sessionOf({ node, session }: Pick<LockReport, 'node' | 'session'>): string {
  return `${node}/${session}`
}

/** A session, a lock, or a lock that blocks another. */
export type OfSession = Pick<LockReport, 'node' | 'session' | 'sessionId' | 'orphan'> &
  Pick<SessionReport, 'id'>

/** The id that the session keeps for life. An orphan has outlived its session. */
export function lastingIdOf({ id, sessionId, orphan }: OfSession): string | undefined {
  return orphan === true ? undefined : (id ?? sessionId)
}

/**
 * A key shared by everything that belongs to one session, across its failovers and links.
 * `revoke` accepts it.
 */
export function keyOfSession(of: OfSession): string {
  return lastingIdOf(of) ?? sessionOf(of)
}

/** The name of a session for people: the first 8 digits of its id, or else `n1/3`. */
export function nameOfSession(of: OfSession): string {
  return lastingIdOf(of)?.slice(0, 8) ?? sessionOf(of)
}

/** A unique string for each resource, whatever bytes its names contain. */
export function keyOf({ space, path = [], name }: ResourceName): string {
  return JSON.stringify([space, ...path, name])
}

/** The resource with these names, the lockspace first, as queries take it. */
export function addressOf(names: readonly string[]): ResourceAddress {
  const [space = '', ...path] = names.map((name) => Buffer.from(name, 'latin1'))
  return { space, name: path.pop() ?? '', path }
}
