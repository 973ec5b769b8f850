/** Which calls a node takes from a session, and when. */
import type { EngineCall } from '@holdfast/lock-engine'
import type { SessionCall, SessionEvent } from '@holdfast/session'

type Query = Extract<SessionCall, { readonly kind: 'query' }>

/** True for a call that counts after its session has ended, because a program may close without awaiting the answer. */
export function countsAfterEnd({ kind }: EngineCall): boolean {
  return ['unlock', 'convert', 'cancel', 'leave-space', 'purge'].includes(kind)
}

/** A leaving node refuses new work. A lock below one that the session has is none: the program may need it to finish. */
export function isNewWork(call: EngineCall): boolean {
  return call.kind === 'adopt' || (call.kind === 'request' && call.parent === undefined)
}

/** Why the node refuses a query: it has options that only a query for locks takes. `undefined` for a good query. */
export function queryFault({ what, scope, filter, after, limit }: Query): string | undefined {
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
 * True for a query that waits for the lock engine. A node that may not act answers a plain one at once, with the locks that it
 * masters. Operators ask just when the cluster stands still.
 */
export function isForEngine({ what, scope, filter, after }: Query, mayAct: boolean): boolean {
  const isPlain = scope !== 'cluster' && filter === undefined && after === undefined
  return what === 'locks' && (mayAct || !isPlain)
}

/** Only the guard of a user's session needs the steps of a deadlock. A client would refuse the unknown field. */
export function withoutCycle(event: SessionEvent): SessionEvent {
  if (event.kind !== 'completion' || event.cycle === undefined) return event
  const { cycle: _, ...known } = event
  return known
}
