/** What the cluster's size and releases let it offer. */
import type { SessionEvent } from '@holdfast/session'
import type { Member } from '@holdfast/session/internal'
import { warnOfFallback } from '../base/fallback-warning.ts'

export interface StatusSource {
  ask(call: { kind: 'query'; what: 'status' }): Promise<Extract<SessionEvent, { kind: 'report' }>>
}

/** What a cluster offers for tickets and markers. */
export interface Support {
  readonly hasTickets: boolean
  readonly reserves: boolean
  /** A single node without a store has no reservations, whatever its release. */
  readonly isSingle: boolean
  readonly isForTests: boolean
}

/** The address of the node of `testCluster()`. */
export const TEST_ADDRESS = 'this process'

export async function askSupport(session: StatusSource): Promise<Support> {
  const {
    directory,
    status,
    reserves = false,
  } = await session.ask({ kind: 'query', what: 'status' })
  const { members = [], missing = [], witnesses = [], store } = status ?? {}
  const isSingle = !reserves && !store && members.length + missing.length + witnesses.length <= 1
  const isForTests = isSingle && members[0]?.address === TEST_ADDRESS
  return { hasTickets: directory !== undefined, reserves, isSingle, isForTests }
}

/** Call this when an orphan stands in for a reservation. The node of a test cannot crash without its programs. */
export function warnOfOrphan(which: 'ticket' | 'marker', { isSingle, isForTests }: Support): void {
  if (!isForTests) warnOfFallback(isSingle ? 'single' : which)
}

/** True if the session's node runs 0.2.0. An embedded node names no protocol version, which leaves it at 1. */
export function isOldNode({ failover: { conn } }: Pick<Member, 'failover'>): boolean {
  return conn.version > 1 && conn.version < 6
}
