/** Lists the locks of the cluster or of one node, with filters and pagination. */

import { hasInName } from '@holdfast/lock-engine/internal'
import { defined, optionNames, plainOptions } from '@holdfast/primitives/internal'
import type { LockFilter, LockReport } from '@holdfast/session/internal'
import { type Name, nameOf, type ResourceAddress, resourceOf } from '../base/name.ts'
import { pagesOf } from '../session/lists.ts'
import type { Query } from '../session/queries.ts'
import type { Session } from '../session/session.ts'

/** Selects the locks to list. */
export interface LockQuery {
  /**
   * `cluster`: the locks of all nodes. `node`: those that the node of the session masters. Default `cluster`.
   */
  readonly scope?: 'node' | 'cluster'
  /** Only for `cluster`. A lock must match every given field. */
  readonly filter?: LockQueryFilter
  /** The largest number of locks in one page, 1 to 1,000. Default 1,000. A page also ends at about 64 KiB. */
  readonly pageSize?: number
  /**
   * Called when locks may be missing, at most once per page. That happens when a node may not act at the
   * moment, or has not yet received all locks of a takeover.
   *
   * Without this callback a list is never partial. It waits for recovery to finish, or rejects with
   * `CallRefusedError`.
   */
  readonly onPartial?: () => void
}

/** What a listed lock must match: its resource, its session, its node and more. */
export interface LockQueryFilter extends Omit<LockFilter, 'resource' | 'search'> {
  /** Only resources with this in their whole name, such as `orders/a > b`. */
  readonly search?: Name
  readonly resource?: ResourceAddress
}

/**
 * Lists locks page by page, as far as the caller reads. A lock that exists all the time comes exactly once. A
 * lock that comes or goes meanwhile may be missing.
 *
 * All pages come from one session. After the first page, rejects with `SessionClosedError` when that session ends, and
 * with `CallRefusedError` when the members of the cluster change.
 */
export async function* listLocks(
  openSession: () => Promise<Session>,
  query: LockQuery,
): AsyncGenerator<LockReport, void, undefined> {
  const asked = queryOf(query)
  const search = asked.filter?.search
  for await (const locks of pagesWithBranches(openSession, asked, query.onPartial?.bind(query))) {
    // Filter here too: not every node applies the search, and not for every user.
    yield* search === undefined
      ? locks
      : locks.filter(({ resource }) => hasInName(resource, search))
  }
}

/** A session and its links count as one, whichever of them the filter names. */
async function* pagesWithBranches(
  openSession: () => Promise<Session>,
  asked: Query<'locks'>,
  onPartial: LockQuery['onPartial'],
): AsyncGenerator<readonly LockReport[], void> {
  yield* pagesOf(openSession, asked, onPartial)
  const { session: wanted, node } = asked.filter ?? {}
  if (wanted === undefined || node !== undefined) return
  for await (const sessions of pagesOf(
    openSession,
    { kind: 'query', what: 'sessions' },
    onPartial,
  )) {
    const found = sessions
      .map((one) => [`${one.node}/${one.session}`, ...(one.branches ?? [])])
      .find((names) => names.includes(wanted))
    for (const session of found?.filter((name) => name !== wanted) ?? [])
      yield* pagesOf(openSession, { ...asked, filter: { ...asked.filter, session } }, onPartial)
    if (found !== undefined) return
  }
}

const OF_QUERY = optionNames('scope pageSize onPartial', {
  filter: optionNames('resource below session lock node contended search details first', {
    inTheWayOf: optionNames('mode owner anyOrder', { range: optionNames('start end') }),
  }),
})

function queryOf(query: LockQuery): Query<'locks'> {
  const {
    scope = 'cluster',
    filter,
    pageSize,
    onPartial: _,
    ...others
  } = plainOptions(query, OF_QUERY)
  const terms = { scope, limit: pageSize, filter: filter && filterOf(filter) }
  // Unknown options are sent along, so that the node refuses them by their names.
  return defined<Query<'locks'>>({ ...others, kind: 'query', what: 'locks', ...terms })
}

function filterOf({ resource, search, ...others }: LockQueryFilter): LockFilter {
  return {
    ...others,
    ...(resource === undefined ? {} : { resource: resourceOf(resource) }),
    ...(search === undefined ? {} : { search: nameOf(search) }),
  }
}
