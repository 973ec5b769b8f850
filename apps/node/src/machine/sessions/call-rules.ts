/** Which calls a node accepts from a session, and when. */
import type { EngineCall } from '@holdfast/lock-engine/internal'
import type { SessionCall, SessionEvent } from '@holdfast/session'

type Query = Extract<SessionCall, { readonly kind: 'query' }>

/**
 * True for a call that still takes effect after its session ends, because a client may close without awaiting
 * the response.
 */
export function countsAfterEnd({ kind }: EngineCall): boolean {
  return ['unlock', 'convert', 'cancel', 'leave-space', 'purge'].includes(kind)
}

/**
 * A node that is shutting down refuses new work. Child locks are exempt: the client may need them to finish.
 */
export function isNewWork(call: EngineCall): boolean {
  return call.kind === 'adopt' || (call.kind === 'request' && call.parent === undefined)
}

/** Returns an error message if the query has options that apply only to lock queries. */
export function queryError({ what, scope, filter, after, limit }: Query): string | undefined {
  if (what === 'locks') return undefined
  const isPlain = filter === undefined && limit === undefined
  if (what === 'sessions') {
    return isPlain && scope === undefined
      ? undefined
      : '`scope`, `filter` and `limit` are for locks'
  }
  if (isPlain && after === undefined) return undefined
  return 'a status comes whole: `filter`, `after` and `limit` are for locks'
}

/**
 * True if the query must queue for the lock engine. A node without a lease answers a plain query immediately
 * with the locks that it masters, because operators need that most when the cluster is stalled.
 */
export function isForEngine({ what, scope, filter, after }: Query, mayAct: boolean): boolean {
  const isPlain = scope !== 'cluster' && filter === undefined && after === undefined
  return what === 'locks' && (mayAct || !isPlain)
}

/**
 * Strips a deadlock's wait cycle, which only the authorization layer needs. A client would reject the unknown
 * field.
 */
export function withoutCycle(event: SessionEvent): SessionEvent {
  if (event.kind !== 'completion' || event.cycle === undefined) return event
  const { cycle: _, ...known } = event
  return known
}
