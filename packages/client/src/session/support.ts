/** What the cluster's size and releases let it offer. */
import type { SessionEvent } from '@holdfast/session'
import type { Member } from '@holdfast/session/internal'

export interface StatusSource {
  ask(call: { kind: 'query'; what: 'status' }): Promise<Extract<SessionEvent, { kind: 'report' }>>
}

/** What a cluster offers for tickets and markers. */
export interface Support {
  readonly hasTickets: boolean
  readonly reserves: boolean
  /** True for a single node without a store that runs 0.3.0 or older. It has no reservations. */
  readonly isSingle: boolean
}

const pending = new WeakMap<StatusSource, Promise<Support>>()

/** Concurrent calls share one query, because a status costs more than a hand-over. */
export function askSupport(session: StatusSource): Promise<Support> {
  const asking = pending.get(session) ?? query(session).finally(() => pending.delete(session))
  pending.set(session, asking)
  return asking
}

async function query(session: StatusSource): Promise<Support> {
  const {
    directory,
    status,
    reserves = false,
  } = await session.ask({ kind: 'query', what: 'status' })
  const { members = [], missing = [], witnesses = [], store } = status ?? {}
  const isSingle = !reserves && !store && members.length + missing.length + witnesses.length <= 1
  return { hasTickets: directory !== undefined, reserves, isSingle }
}

/** True if the session's node runs 0.2.0. An embedded node names no protocol version, which leaves it at 1. */
export function isOldNode({ failover: { conn } }: Pick<Member, 'failover'>): boolean {
  return conn.version > 1 && conn.version < 6
}
