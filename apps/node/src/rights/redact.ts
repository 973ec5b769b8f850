/** Redacts from a session's events whatever its user may not read. */
import { defined } from '@holdfast/primitives/internal'
import type { LockName, LockReport, Program, SessionCall, SessionEvent } from '@holdfast/session'
import type { User } from './user.ts'

/** The user who gets an event. */
export interface Viewer {
  readonly user: User
  userOf(name: string): User | undefined
}

type Completion = Extract<SessionEvent, { readonly kind: 'completion' }>
type Report = Extract<SessionEvent, { readonly kind: 'report' }>

export function visibleTo(
  viewer: Viewer,
  events: readonly SessionEvent[],
): readonly SessionEvent[] {
  if (!events.some(isAboutOthers)) return events
  return events.map((given) => {
    const event = withinQuota(viewer.user, given)
    if (event.kind === 'completion') return withCycleFor(viewer.user, event)
    return event.kind === 'report' && !viewer.user.isAdmin ? reportFor(viewer, event) : event
  })
}

/** Quotas apply per node, so a client with a quota must not open direct sessions (branches). */
function withinQuota({ locksMax, sessionsMax }: User, event: SessionEvent): SessionEvent {
  if (event.kind !== 'report' || !Number.isFinite(Math.min(locksMax, sessionsMax))) return event
  return event.directory === undefined ? event : { ...event, directory: [] }
}

/** All other events concern only the session's own locks and lockspaces, or nodes. */
function isAboutOthers(event: SessionEvent): boolean {
  return event.kind === 'completion' ? event.outcome === 'deadlock' : event.kind === 'report'
}

/**
 * Paginating a search would reveal whether a hidden name exists. So a restricted user gets all its readable
 * locks, and its client filters them.
 */
export function withoutHiddenSearch(user: User, call: SessionCall): SessionCall {
  if (call.kind !== 'query' || call.filter === undefined || user.readsAll) return call
  const { search: _, ...filter } = call.filter
  return { ...call, filter }
}

/** Copies an allowlist of fields, so that a new report field stays hidden until it has a rule here. */
function reportFor(viewer: Viewer, report: Report): Report {
  const { kind, call, next, partial, status, directory, sessions, locks } = report
  const { user } = viewer
  return defined<Report>({
    kind,
    call,
    next,
    partial,
    directory,
    status: status && (user.readsAll ? status : { ...status, limitedUser: user.name }),
    sessions: sessions
      ?.filter(({ program }) => seesSession(viewer, program))
      .map((session) => withProgramFor(viewer, session)),
    locks: locks?.flatMap((lock) =>
      user.mayRead(lock.resource.space) ? lockFor(viewer, lock) : ifOwn(user, lock),
    ),
  })
}

/**
 * A user's own locks count towards its quota even after it loses access to their lockspace. So it sees them,
 * without details about others.
 */
function ifOwn({ name }: User, lock: LockReport): readonly LockReport[] {
  if (lock.program?.user !== name) return []
  const { value: _, counts: _c, blockedBy: _b, blocks: _s, ...rest } = lock
  const { moreBlockedBy: _m, moreBlocks: _n, position: _p, ...own } = rest
  return [own]
}

/**
 * Program and user names often reveal a lockspace, so a session is hidden if it could lock in a hidden one.
 */
function seesSession(viewer: Viewer, { user: name }: Program): boolean {
  const { user } = viewer
  if (user.readsAll || name === user.name) return true
  const other = name === undefined ? undefined : viewer.userOf(name)
  return other !== undefined && user.readsAllOf(other)
}

/** Blockers are locks on the same resource. */
function lockFor(viewer: Viewer, lock: LockReport): LockReport {
  const named = (other: LockName): LockName => withProgramFor(viewer, other)
  return defined<LockReport>({
    ...withProgramFor(viewer, lock),
    blockedBy: lock.blockedBy?.map(named),
    blocks: lock.blocks?.map(named),
  })
}

/** Hides other users' token ids, which would allow offline guessing of a weak token. */
function withProgramFor<Item extends { readonly program?: Program }>(
  viewer: Viewer,
  item: Item,
): Item {
  const { program } = item
  if (program?.user === undefined || program.user === viewer.user.name) return item
  const { user, tokenId: _, ...own } = program
  return { ...item, program: seesSession(viewer, program) ? { ...own, user } : own }
}

/** A deadlock may pass through any lockspace. The description ends at the first one that the user may not read. */
function withCycleFor(user: User, { cycle = [], ...event }: Completion): Completion {
  const isHidden = (space: string | undefined): boolean =>
    space === undefined ? !user.readsAll : !user.mayRead(space)
  const hidden = cycle.find(({ space }) => isHidden(space))
  if (hidden === undefined) return event
  const before = event.reason?.slice(0, hidden.at) || 'the call'
  const where =
    hidden.space === undefined
      ? 'a cycle whose lockspaces a node of an earlier release does not report'
      : `a lockspace that user ${user.name} may not read`
  return { ...event, reason: `${before} waits in ${where}` }
}
