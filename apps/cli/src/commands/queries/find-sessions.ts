/** Finds and compares sessions for the commands of an operator. */
import type { Cluster, LockReport, SessionReport } from '@holdfast/client'
import { keyOfSession, lastingIdOf, type OfSession, sessionOf } from '@holdfast/console/internal'
import { LONG_BLOCK_MS } from '@holdfast/session/internal'
import { usageError } from '../../io/exit-code.ts'
import { findLocks, untilKnown } from './find-locks.ts'

interface SessionList {
  readonly known: readonly SessionReport[]
  /** True when a member could not be asked. */
  readonly isPartial: boolean
}

/** All open sessions. Retries while the list may be incomplete, and rejects if the cluster has no quorum. */
export function findSessions(cluster: Cluster): Promise<readonly SessionReport[]> {
  return untilKnown(cluster, () => sessionsIfKnown(cluster))
}

/** Queries once. `undefined` if the list may be incomplete. */
export async function sessionsIfKnown(
  cluster: Cluster,
): Promise<readonly SessionReport[] | undefined> {
  const { known, isPartial } = await readSessions(cluster)
  return isPartial ? undefined : known
}

/** The open sessions. A session whose connection has ended is not among them, although its locks may stay for some seconds. */
export async function readSessions(cluster: Cluster): Promise<SessionList> {
  let isPartial = false
  const onPartial = (): void => {
    isPartial = true
  }
  // A session that migrates during the query may be listed twice.
  const found = new Map<string, SessionReport>()
  for await (const session of cluster.sessions({ onPartial })) {
    const key = keyOfSession(session)
    if (session.forMs < (found.get(key)?.forMs ?? Number.POSITIVE_INFINITY)) found.set(key, session)
  }
  return { known: [...found.values()], isPartial }
}

/** The names of a session and of its links, in the form that queries take. */
export function connectionsOf(of: OfSession & Pick<SessionReport, 'branches'>): readonly string[] {
  return [sessionOf(of), ...(of.branches ?? [])]
}

/** A program that runs pings several times a second. */
export function isStalled({ held, silentMs }: SessionReport): boolean {
  return held > 0 && silentMs >= LONG_BLOCK_MS
}

/** True for a session id prefix, as tables show it. */
export function isId(typed: string): boolean {
  return /^[\da-f]{8,64}$/.test(typed)
}

/**
 * Resolves an id to the session's current name at its node, for a query. Throws `ExitError` if the id is
 * unknown or ambiguous.
 */
export async function locateSession(cluster: Cluster, typed: string): Promise<string> {
  if (!isId(typed)) return typed
  const isWanted = (of: OfSession): boolean => lastingIdOf(of)?.startsWith(typed) === true
  const open = (await findSessions(cluster)).filter(isWanted)
  if (open.length > 1) {
    const ids = open.map((one) => `  ${keyOfSession(one)}`)
    throw usageError([`${typed} fits ${open.length} sessions. Name one of them:`, ...ids])
  }
  // The locks of a session stay for some seconds after its connection has ended.
  const [found] = open.length > 0 ? open : await findLocks(cluster, {}, { isWanted, most: 1 })
  if (found === undefined) throw usageError(`there is no session ${typed}; see holdfast sessions`)
  return sessionOf(found)
}

type OfProgram = Pick<LockReport, 'program'>

/** True when two locks or sessions are known to belong to one program. */
export function isSameProgram({ program: a }: OfProgram, { program: b }: OfProgram): boolean {
  return a?.pid !== undefined && a.pid === b?.pid && a.host === b.host && a.name === b.name
}

/** True if the programs are known to differ. Needed because a node reuses session numbers after a restart. */
export function isOtherProgram({ program: a }: OfProgram, { program: b }: OfProgram): boolean {
  if (a === undefined || b === undefined) return false
  return a.pid !== b.pid || a.host !== b.host || a.name !== b.name
}
