/** Redacts from a session's events whatever its user may not read. */
import type { SessionCall, SessionEvent } from '@holdfast/session'
import { type Report, redactDeadlock, redactReport } from './field-rules.ts'
import type { Viewer } from './redactor.ts'
import type { User } from './user.ts'

/** These concern only the session's own locks and lockspaces, or nodes. A new kind must be listed, or redacted. */
type Unredacted =
  | ('opened' | 'pong' | 'leaving' | 'closed' | 'revoking' | 'recovery')
  | ('blocking' | 'queued' | 'lost')
  | ('purged' | 'space' | 'refused' | 'revoked' | 'saved' | 'reserved' | 'ordered')
  | (
      | 'attached'
      | 'registered'
      | 'route-lost'
      | 'reopened'
      | 'staying'
      | 'replay'
      | 'resumed'
      | 'failing-over'
      | 'failed-over'
    )

export function visibleTo(
  viewer: Viewer,
  events: readonly SessionEvent[],
): readonly SessionEvent[] {
  return events.map((event) => {
    if (event.kind === 'completion')
      return event.outcome === 'deadlock' ? redactDeadlock(event, viewer) : event
    if (event.kind === 'report') return reportFor(viewer, event)
    return event satisfies { readonly kind: Unredacted }
  })
}

function reportFor(viewer: Viewer, report: Report): Report {
  const { name, isAdmin, readsAll, locksMax, sessionsMax } = viewer.user
  const shown = isAdmin ? report : redactReport(report, viewer)
  return {
    ...shown,
    ...(shown.status && !readsAll && { status: { ...shown.status, limitedUser: name } }),
    // Quotas apply per node, so a client with a quota must open no links.
    ...(shown.linkTargets &&
      Number.isFinite(Math.min(locksMax, sessionsMax)) && { linkTargets: [] }),
  }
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
