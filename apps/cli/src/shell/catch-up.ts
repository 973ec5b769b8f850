import type { RawEvent } from '@holdfast/client'
import type { NumberlessCall } from '@holdfast/client/internal'
import { delay } from '../io/timer.ts'
import type { SessionEntry } from './shell-state.ts'

export type Report = Extract<RawEvent, { kind: 'report' }>
type Query = Omit<Extract<NumberlessCall, { kind: 'query' }>, 'kind' | 'what' | 'scope'>

/** Sends a query through a session, and hides its answer from the user. `undefined` stands for a refusal. */
export type SendQuery = (session: SessionEntry, call: NumberlessCall) => Promise<Report | undefined>

const RETRY_MS = 50

/**
 * A barrier: resolves when the cluster has processed this session's earlier calls as far as it can, so that
 * any call that must wait is queued. This makes the order of a script deterministic.
 */
export async function catchUp(
  session: SessionEntry,
  others: readonly SessionEntry[],
  ask: SendQuery,
): Promise<void> {
  /** A complete report; `undefined` when the session has ended. */
  const queryLocks = async (from: SessionEntry, query: Query): Promise<Report | undefined> => {
    while (from.raw.ended === undefined) {
      const report = await ask(from, { kind: 'query', what: 'locks', scope: 'cluster', ...query })
      if (report !== undefined && report.partial !== true) return report
      await delay(RETRY_MS)
    }
    return undefined
  }
  if (session.raw.ended === undefined) {
    // The call's messages travel ahead of these queries. After the first reply the call has reached the
    // directory node, and after the second the master.
    await queryLocks(session, { limit: 1 })
    await queryLocks(session, { limit: 1 })
    return
  }
  const [observer] = others
  if (observer === undefined) return
  const filter = { session: session.raw.opened.session }
  const isThere = (report: Report | undefined): boolean =>
    report?.locks?.some(({ orphan }) => orphan !== true) === true
  while (isThere(await queryLocks(observer, { filter })));
}
